# The next version of web.yaml, released as a canary. It gets 20% of the requests and waits to be promoted.
#
#   synod apply examples/web.yaml
#   synod apply examples/canary.yaml
#   synod promote shop/web              # promote it; or: synod rollback shop/web
id: /shop/web
cmd: |
  mkdir site
  echo "shop $VERSION" >site/index.html
  exec python3 -m http.server --directory site $PORT0
env:
  VERSION: v2
instances: 2
cpus: 0.1
mem: 64
portDefinitions:
  - {name: http, port: 8100}
labels:
  ingress: shop.example.com
healthChecks:
  - {protocol: HTTP, path: /, intervalSeconds: 2, timeoutSeconds: 2, gracePeriodSeconds: 30}
upgradeStrategy:
  canary:
    weight: [20]
    seconds: 5                      # short, for a demonstration; the default is 60
    hold: true
