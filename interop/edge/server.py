"""The service of echo.proto, on gRPC's own server. Messages are not decoded."""
import os
from concurrent.futures import ThreadPoolExecutor

import grpc

METHODS = {
    'Say': grpc.unary_unary_rpc_method_handler(lambda message, _: message),
    'Chat': grpc.stream_stream_rpc_method_handler(lambda messages, _: (message for message in messages)),
    'Fail': grpc.unary_unary_rpc_method_handler(lambda _, call: call.abort(grpc.StatusCode.NOT_FOUND, 'no such thing')),
}

server = grpc.server(ThreadPoolExecutor(4), [grpc.method_handlers_generic_handler('Echo', METHODS)])
server.add_insecure_port(f'127.0.0.1:{os.environ["PORT0"]}')
server.start()
server.wait_for_termination()
