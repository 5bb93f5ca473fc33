"""An app that speaks gRPC: it says which task it is. With SECURED it serves as xDS tells it to: by its
certificate, and for callers that its app wants."""
import concurrent.futures
import itertools
import os
import signal
import threading

import grpc

OWN = os.environ['MESOS_TASK_ID']
NUMBERS = itertools.count()


def answer(_request, context):
    if os.environ.get('EDITION') == 'wrong':
        context.abort(grpc.StatusCode.INTERNAL, 'this edition is wrong')
    if os.environ.get('EDITION') == 'unavailable':
        context.abort(grpc.StatusCode.UNAVAILABLE, f'call #{next(NUMBERS)}')
    names = context.auth_context().get('x509_subject_alternative_name', [])
    return ' '.join([OWN, *(name.decode() for name in names)]).encode()


ended = threading.Event()
signal.signal(signal.SIGTERM, lambda *_: ended.set())
secured = bool(os.environ.get('SECURED'))
server = grpc.server(concurrent.futures.ThreadPoolExecutor(4), xds=secured)
server.add_generic_rpc_handlers([grpc.method_handlers_generic_handler('test.Who', {
    'Ask': grpc.unary_unary_rpc_method_handler(answer)})])
at = f'0.0.0.0:{os.environ["PORT0"]}'
if secured:
    server.add_secure_port(at, grpc.xds_server_credentials(grpc.insecure_server_credentials()))
else:
    server.add_insecure_port(at)
server.start()
ended.wait()
server.stop(1).wait()
