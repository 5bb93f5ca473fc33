"""The console states what the server does, and its links and keys lead somewhere: on a real cluster."""
from cluster import wait_for
from edit_checks import IDLE, app_of, press_in_dialog
from status_checks import shows
from views import go, require


def a_first_deployment_has_no_way_back(checks):
    page = checks.page
    checks.ask('PUT', '/v2/apps/first', {**IDLE, 'healthChecks': [
        {'protocol': 'COMMAND', 'command': {'value': 'false'}}]})
    go(page, '#/deployments/first')
    page.find('button', '^Pause$')
    require('nothing to roll back to', not page.all('button', '^Roll back'))
    checks.ask('DELETE', '/v2/apps/first?force=true')


def a_rollback_deletes_no_other_app(checks):
    page = checks.page
    checks.ask('PUT', '/v2/apps/pair/old', IDLE)
    wait_for('its first version', lambda: not checks.ask('GET', '/v2/apps/pair/old')['app']['deployments'])
    failing = {**IDLE, 'healthChecks': [{'protocol': 'COMMAND', 'command': {'value': 'false'}}]}
    checks.ask('PUT', '/v2/apps', [{**failing, 'id': '/pair/old'}, {**IDLE, 'id': '/pair/new'}])
    go(page, '#/deployments/pair/old')
    page.find('button', '^Roll back$').click()
    wait_for('the rollback', lambda: not app_of(checks, 'pair/old')['healthChecks'])
    apps = [one['id'] for one in checks.ask('GET', '/v2/apps')['apps']]
    require('the new app stays', '/pair/new' in apps, apps)
    checks.ask('DELETE', '/v2/groups/pair?force=true')


def events_lead_to_their_apps(checks):
    checks.ask('PUT', '/v2/apps/shop/web', IDLE)
    go(checks.page, '#/history?text=web.1')
    checks.page.find('link', '^shop/web\\.1$').click()
    checks.page.find('heading', '^web \\d')


def a_crash_shows_both_streams_and_its_condition(checks):
    checks.ask('PUT', '/v2/apps/fatal', {**IDLE, 'cmd': 'echo warning >&2; echo FATAL no config; exit 1'})
    go(checks.page, '#/apps/fatal')
    shows(checks.page, 'group', '^Condition$', 'fatal')
    checks.page.wait('both lines', '["warning", "FATAL no config"].every((line) => '
                     'document.querySelector("figure .lines")?.innerText.includes(line))', 15)
    checks.ask('DELETE', '/v2/apps/fatal?force=true')


def a_waiting_run_is_not_running(checks):
    checks.ask('POST', '/v1/jobs', {'id': 'huge', 'run': {'cmd': 'true', 'cpus': 9000, 'mem': 16, 'disk': 0}})
    checks.ask('POST', '/v1/jobs/huge/runs')
    go(checks.page, '#/jobs/huge')
    checks.page.find('heading', '^huge waiting')
    shows(checks.page, 'table', '^Runs of huge$', 'waiting')
    checks.ask('DELETE', '/v1/jobs/huge?stopCurrentJobRuns=true')


def counts_are_true_and_the_focus_stays(checks):
    page = checks.page

    def press(label):
        page.find('button', f'^{label}$').run('function () { this.focus(); }')
        page.press('Enter', '\r')

    def is_focused(label):
        page.wait(f'the focus on {label}', f'document.activeElement.textContent === "{label}"', 15)
    checks.ask('PUT', '/v2/apps/counted', {**IDLE, 'instances': 3})
    go(page, '#/apps/counted')
    page.find('heading', '^counted ')
    press('Stop')
    is_focused('Start 3 instances')
    checks.ask('PUT', '/v2/apps/counted?force=true', {'mem': 17, 'autoscale': {'min': 3, 'max': 4, 'cpuPercent': 90}})
    page.says('3 to 4 instances')
    press('Start 3 instances')
    is_focused('Stop')
    press('Scale')
    page.find('spinbutton', '^Instances').fill('6')
    press_in_dialog(page)
    page.says('Not scaled', 15)
    page.find('spinbutton', '^Instances').fill('4')
    press_in_dialog(page)
    is_focused('Scale')
    press('Scale back to 3 instances')
    page.says('from 4 to 3')
    press('Stop')
    is_focused('Start 3 instances')
    press('Close')
    page.wait('the place of a button that has gone', 'document.activeElement.id === "notice"', 15)
    checks.ask('DELETE', '/v2/apps/counted?force=true')


def a_drain_is_explained_on_its_agent(checks):
    """The cluster has one agent, so nothing can move."""
    checks.ask('PUT', '/v2/apps/stays', IDLE)
    wait_for('its task', lambda: checks.whole_app('stays')['running'])
    go(checks.page, '#/agents')
    checks.page.find('link', '^a1$').click()
    checks.page.find('heading', '^a1 ')
    checks.page.click('Drain')
    checks.page.find('dialog', '^Drain a1$')
    press_in_dialog(checks.page)
    try:
        shows(checks.page, 'region', '^Operations$', 'Drain of a1')
    finally:
        checks.page.click('Uncordon', 'document.querySelector("main")')
        checks.page.says('accepts tasks again')


ALL = [a_first_deployment_has_no_way_back, a_rollback_deletes_no_other_app, events_lead_to_their_apps,
       a_crash_shows_both_streams_and_its_condition, a_waiting_run_is_not_running,
       counts_are_true_and_the_focus_stays, a_drain_is_explained_on_its_agent]
