services:
  web:
    image: box
    restart: always
    scale: 2
    ports: ['8096:80']
    environment: {WORD: old}
    configs: [page]
    links: ['db:sql']
    networks: [default, back]
    depends_on: {migrate: {condition: service_completed_successfully}}
  db:
    image: box
    restart: unless-stopped
    ports: ['127.0.0.1:8097:80']
    volumes: ['data:/data', /scratch]
    secrets: [key]
    healthcheck: {test: 'true', interval: 1s}
    mem_limit: 64m
    networks: [back]
  migrate:
    image: box
    command: [sh, -c, 'echo ran >>/data/runs']
    restart: 'no'
    volumes: ['data:/data']
volumes: {data: }
networks: {back: }
configs: {page: {content: hello}}
secrets: {key: {file: key}}
