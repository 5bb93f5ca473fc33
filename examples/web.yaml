# A web app behind the ingress.
#
#   synod apply examples/web.yaml
#   synod ingress --ip 127.0.0.1 --port 8000 &
#   curl -H 'Host: shop.example.com' http://127.0.0.1:8000/
id: /shop/web
cmd: |
  mkdir site
  echo "shop $VERSION" >site/index.html
  exec python3 -m http.server --directory site $PORT0
env:
  VERSION: v1
instances: 2
cpus: 0.1
mem: 64
portDefinitions:
  - {name: http, port: 8100}        # other apps call web.shop.synod:8100
labels:
  ingress: shop.example.com
healthChecks:
  - {protocol: HTTP, path: /, intervalSeconds: 2, timeoutSeconds: 2, gracePeriodSeconds: 30}
