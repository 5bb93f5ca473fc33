"""A failing rollout, a crash loop and the version table, as the console shows them on a real cluster."""
from cluster import wait_for
from views import go, require

# Its health check answers with the status in its environment.
SERVER = '''exec python3 -c "
import http.server, os
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(int(os.environ['STATUS']))
        self.end_headers()
http.server.HTTPServer(('', int(os.environ['PORT0'])), Handler).serve_forever()"'''
API = {'cmd': SERVER, 'cpus': 0.1, 'mem': 64, 'healthChecks': [{'protocol': 'HTTP', 'path': '/health'}]}


def api(status, **strategy):
    return {**API, 'env': {'STATUS': str(status)}, 'upgradeStrategy': strategy}


def shows(page, role, name, words):
    wait_for(f'"{words}" in {name}', lambda: words in ' '.join((page.find(role, name).text() or '').split()), 60)


def a_rollout_fails(checks):
    page = checks.page
    checks.ask('PUT', '/v2/apps/api', api(200))
    go(page, '#/apps/api')
    shows(page, 'group', '^Status$', 'Healthy')
    shows(page, 'table', '^Versions', 'Stable')
    for status in (503, 500):
        checks.ask('PUT', '/v2/apps/api?force=true', api(status, progressDeadlineSeconds=8))
        page.says(f'GET /health returned {status}', 60)
        shows(page, 'group', '^Last deployment$', 'failed (ProgressDeadlineExceeded)')
        shows(page, 'group', '^Status$', 'Degraded')
    rows = '[...document.querySelectorAll("table[aria-label^=Versions] tbody")].map((row) => row.innerText)'
    marks = [[mark for mark in ('Failed', 'Stable') if mark in row] for row in page.run(rows)]
    require('both bad versions are marked', marks == [['Failed'], ['Failed'], ['Stable']], page.run(rows))
    page.find('button', '^Roll back to v1$').click()  # not to the first bad one
    shows(page, 'group', '^Status$', 'Healthy')
    environment = checks.ask('GET', '/v2/apps/api')['app']['env']
    require('the stable version is back', environment == {'STATUS': '200'}, environment)
    checks.ask('DELETE', '/v2/apps/api?force=true')


def a_crash_loop_is_named(checks):
    go(checks.page, '#/apps/shop/flaky')
    shows(checks.page, 'group', '^Status$', '(CrashLoop)')


def a_failed_run_leads_to_its_job(checks):
    page = checks.page
    checks.ask('POST', '/v1/jobs', {'id': 'audit', 'run': {'cmd': 'exit 3', 'cpus': 0.01, 'mem': 16, 'disk': 0}})
    checks.ask('POST', '/v1/jobs/audit/runs')
    go(page, '#/jobs')
    page.find('link', '^Logs$', 60).click()
    shows(page, 'navigation', '^Breadcrumb$', 'Jobs / audit')
    require('it is not retried like an app', not page.all('button', '^Retry now$'))
    checks.ask('DELETE', '/v1/jobs/audit?stopCurrentJobRuns=true')


def an_ensemble_shows_its_members(checks):
    page = checks.page
    checks.cluster.run('ensemble', 'create', 'zk', '--members', '1', '--cpus', '0.01')
    go(page, '#/coordination')
    shows(page, 'region', '^Ensemble zk$', 'Healthy')
    shows(page, 'table', '^Members of zk$', 'member-1 leader')
    checks.cluster.run('ensemble', 'delete', 'zk', '--wipe')
    wait_for('it to go', lambda: not page.all('region', '^Ensemble zk$'))


def a_global_app_cannot_be_scaled(checks):
    checks.ask('PUT', '/v2/apps/daemon', {'cmd': 'exec sleep 1000', 'cpus': 0.01, 'mem': 16, 'mode': 'global'})
    go(checks.page, '#/apps/daemon')
    checks.page.find('button', '^Restart$', 60)
    require('no button to scale it', not checks.page.all('button', '^Scale$'))
    checks.ask('DELETE', '/v2/apps/daemon?force=true')
