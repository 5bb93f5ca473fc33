"""The console loses nothing that was typed, and changes nothing that was not: on a real cluster."""
import json

from cluster import wait_for
from views import go, require

IDLE = {'cmd': 'exec sleep 1000', 'cpus': 0.01, 'mem': 16}


def app_of(checks, name):
    return checks.ask('GET', f'/v2/apps/{name}')['app']


def press_in_dialog(page):
    page.run('document.querySelector("dialog button.go").click()')


def invalid_text_stays_and_is_not_applied(checks):
    page = checks.page
    checks.ask('PUT', '/v2/apps/typed', IDLE)
    go(page, '#/change/typed')
    page.click('JSON')
    editor = page.find('textbox', '^Definition$')
    valid = editor.value().replace('"mem": 16', '"mem": 17')
    editor.fill(valid)
    page.find('button', '^Update 1 instance$')
    for text, why in (valid.replace('0.01,', '0.2,,'), 'Invalid JSON'), ('null', 'must be an object'):
        editor.fill(text)
        page.says(why, 15)
        page.click('Update 1 instance')
        page.click('Form')
        page.find('searchbox', '^Search /').fill('other')
        page.says('for “other”')
        page.press('Escape')
        require('the text', page.find('textbox', '^Definition$').value() == text)
    require('nothing was applied', app_of(checks, 'typed')['mem'] == 16)
    page.click('Go back to the last valid text')
    page.click('Form')
    require('the valid edit', page.find('spinbutton', '^Memory per instance$').value() == '17')
    checks.ask('DELETE', '/v2/apps/typed?force=true')


def a_text_undoes_no_other_change(checks):
    page = checks.page
    for form in 'YAML', 'JSON':
        name = form.lower()
        checks.ask('PUT', f'/v2/apps/{name}', IDLE)
        go(page, f'#/change/{name}')
        page.find('heading', f'^Edit {name}')
        page.click(form)
        editor = page.find('textbox', '^Definition$')
        text = editor.value()
        editor.fill(text.replace('sleep 1000', 'sleep 200'))
        checks.ask('PUT', f'/v2/apps/{name}?force=true', {'instances': 2})
        page.says('changed it meanwhile: instances')
        editor.fill(text.replace('sleep 1000', 'sleep 2000'))
        page.wait('the plan', 'document.querySelector(".differs").innerText.includes("sleep 2000")')
        page.run('document.querySelector("main button.go").click()')
        wait_for('the edit', lambda: app_of(checks, name)['cmd'] == 'exec sleep 2000')
        require('the other change', app_of(checks, name)['instances'] == 2, form)
        page.find('heading', f'^{name} ')
        checks.ask('DELETE', f'/v2/apps/{name}?force=true')


def a_job_is_created_and_edited(checks):
    page = checks.page
    job = {'id': 'shop/nightly', 'run': {'cmd': 'true', 'cpus': 0.01, 'mem': 16, 'disk': 0},
           'schedules': [{'id': 'night', 'cron': '0 3 * * *'}]}
    go(page, '#/jobs')
    page.click('New job')
    page.find('textbox', '^Definition$').fill(json.dumps(job))
    press_in_dialog(page)
    page.find('heading', '^shop.nightly runs')
    page.click('Edit')
    editor = page.find('textbox', '^Definition$')
    text = editor.value()
    editor.fill(text.replace('shop.nightly', 'shop.other'))
    page.press('Escape')
    press_in_dialog(page)
    page.wait('the refusal', '/id cannot be changed/.test(document.querySelector("dialog .trouble")?.innerText)', 15)
    checks.ask('PUT', '/v1/jobs/shop.nightly/schedules/night', {**job['schedules'][0], 'enabled': False})
    editor.fill(text.replace('0 3 * * *', '0 4 * * *'))
    press_in_dialog(page)
    page.says('Updated shop.nightly')
    schedule = checks.ask('GET', '/v1/jobs/shop.nightly/schedules/night')
    require('the edit and the pause', (schedule['cron'], schedule['enabled']) == ('0 4 * * *', False), schedule)
    checks.ask('DELETE', '/v1/jobs/shop.nightly')


def an_action_happens_once(checks):
    page = checks.page
    checks.ask('PUT', '/v2/apps/once', IDLE)
    go(page, '#/apps/once')
    page.find('heading', '^once 1 running$')
    before = len(page.asked())
    page.find('button', '^Restart$').double_click(lambda: page.says('restarting 1 instance'))
    page.click('Close')
    page.find('button', '^Restart$').run('function () { this.click(); this.click(); }')
    page.says('restarting 1 instance')
    sent = [url for url in page.asked()[before:] if '/restart' in url]
    require('one request for each pair of clicks', len(sent) == 2, sent)
    checks.ask('DELETE', '/v2/apps/once?force=true')


def the_form_has_a_health_check(checks):
    page = checks.page
    go(page, '#/new')
    page.find('textbox', '^Name$').fill('checked')
    page.find('textbox', '^Command$').fill(IDLE['cmd'])
    page.click('JSON')
    editor = page.find('textbox', '^Definition$')
    text = editor.value()
    editor.fill(json.dumps({**json.loads(text), 'health': {'path': '/'}}))
    page.says('health is not supported', 15)
    editor.fill(text)
    page.find('button', '^Start 1 instance$')
    page.click('Form')
    page.find('combobox', '^Health check$').run('function () { this.focus(); }')
    page.press('C')
    page.find('textbox', '^Command of the health check$').fill('test -d /')
    page.says('test -d /')
    page.click('Start 1 instance')
    page.find('heading', '^checked ')
    check, = app_of(checks, 'checked')['healthChecks']
    require('its check', check['command'] == {'value': 'test -d /'}, check)
    checks.ask('DELETE', '/v2/apps/checked?force=true')


def znodes_keep_their_bytes(checks):
    page = checks.page

    def create(*items):
        page.run(f"""Promise.all({json.dumps(items)}.map(([path, body]) => fetch(`/synod/v1/znodes?path=${{path}}`,
            {{method: 'POST', body,
              headers: {{'X-Synod-Console': '1', 'Content-Type': 'application/octet-stream'}}}})))""")
    create(('/crlf', 'a=1\r\nb=2\r\n'), ('/large', 'x' * 100_000), ('/many', ''))
    create(*((f'/many/child-{i:03}', '') for i in range(150)))
    go(page, '#/coordination/crlf')
    page.says('b=2')
    page.click('Edit')
    page.find('textbox', '^Data').fill('a=1\nb=3\n')
    press_in_dialog(page)
    page.says('/crlf is saved')
    data = page.run('fetch("/synod/v1/znodes?path=/crlf").then((answer) => answer.json())')['data']
    require('its line ends', data == 'a=1\r\nb=3\r\n', data)
    go(page, '#/coordination/large')
    page.says('the first 64 KiB')
    page.click('Edit')
    page.says('larger than 64 KiB', 15)
    go(page, '#/coordination/many')
    page.click('more')
    page.says('child-149')
    create(('/many/child-000a', ''))
    page.says('child-000a')
    require('the list stays open', 'child-149' in page.text())
    page.find('searchbox', '^Search /').fill('child-14')
    page.find('link', '^/many/child-149$').click()
    page.find('heading', '^/many/child-149$')


ALL = [invalid_text_stays_and_is_not_applied, a_text_undoes_no_other_change, a_job_is_created_and_edited,
       an_action_happens_once, the_form_has_a_health_check, znodes_keep_their_bytes]
