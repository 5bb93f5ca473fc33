# Two services of Spring Cloud that find each other in ZooKeeper, on a secure cluster. See docs/spring-cloud.md.
id: /shop
apps:
  - &service
    id: stock
    instances: 2
    constraints: [[hostname, UNIQUE]]
    cpus: 0.25
    mem: 512
    networks: [{mode: container/bridge}]
    container:
      docker: {image: example/shop}       # your image
      portMappings: [{name: http, containerPort: 8080}]
    healthChecks: [{path: /actuator/health, intervalSeconds: 5, timeoutSeconds: 5, gracePeriodSeconds: 300}]
    env:
      <<: &discovery
        SPRING_CLOUD_ZOOKEEPER_CONNECTSTRING: local.coordinators.synod:2181
        SPRING_CLOUD_ZOOKEEPER_DISCOVERY_ROOT: /shop/services     # tasks write below their namespace
        SPRING_CLOUD_ZOOKEEPER_DISCOVERY_PREFERIPADDRESS: "true"
        SPRING_CLOUD_ZOOKEEPER_SESSIONTIMEOUT: 10s                # how long a lost instance stays listed
        SPRING_CLOUD_LOADBALANCER_CACHE_TTL: 1s
      SPRING_APPLICATION_NAME: stock

  - <<: *service
    id: front
    labels: {ingress: shop.example.com}
    env: {<<: *discovery, SPRING_APPLICATION_NAME: front}
