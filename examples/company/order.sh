#!/bin/sh
# GET /cgi-bin/order?item=NAME puts NAME into the queue.
item=$(printf %s "${QUERY_STRING#item=}" | tr -cd 'a-z0-9-')
if printf 'LPUSH orders %s\r\nQUIT\r\n' "$item" | nc -w 3 redis 6379 | grep -q '^:'; then
  printf 'Content-Type: text/plain\r\n\r\nqueued %s\n' "$item"
else
  printf 'Status: 503 Service Unavailable\r\nContent-Type: text/plain\r\n\r\nnot queued\n'
fi
