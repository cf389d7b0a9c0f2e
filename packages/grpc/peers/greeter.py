"""A server and a client of greeter.proto with grpcio. `greeter.py server` prints its port; `greeter.py client PORT` prints what it got as JSON.
`greeter.py silent ADDRESS SECONDS` sends a request before a silence and one after it, and prints the replies."""

import json
import os
import sys
import time
import traceback
from concurrent import futures

import grpc
from google.protobuf import any_pb2
from google.rpc import error_details_pb2, status_pb2
from grpc_status import rpc_status

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
protos, services = grpc.protos_and_services("greeter.proto")

# A stream of this length ends with an error.
FAILING_COUNT = 13


def query_database():
    raise ConnectionError("Cannot reach orders-db.internal:5432")


def abort_with_traceback(context):
    """Sends the traceback as the status message and as a trailer, as a debugging interceptor does."""
    try:
        query_database()
    except ConnectionError:
        trace = traceback.format_exc()
    context.set_trailing_metadata([("traceback-bin", trace.encode())])
    context.abort(grpc.StatusCode.INTERNAL, trace)


class Greeter(services.GreeterServicer):
    def SayHello(self, request, context):
        metadata = dict(context.invocation_metadata())
        if request.name == "":
            detail = any_pb2.Any()
            detail.Pack(protos.NameMissing(field="name"))
            status = status_pb2.Status(code=9, message="Who is it? 100 % ü", details=[detail])
            context.abort_with_status(rpc_status.to_status(status))
        if request.name == "raise":
            query_database()
        if request.name == "debug":
            abort_with_traceback(context)
        if request.name == "debug-info":
            detail = any_pb2.Any()
            detail.Pack(error_details_pb2.DebugInfo(stack_entries=traceback.format_stack()))
            status = status_pb2.Status(code=5, message="No such person", details=[detail])
            context.abort_with_status(rpc_status.to_status(status))
        context.send_initial_metadata([("served-by", "python")])
        context.set_trailing_metadata([("cost-bin", b"\x00\xff")])
        return protos.HelloReply(message="Hello, " + request.name + metadata.get("tenant", ""))

    def CountTo(self, request, context):
        for value in range(request.value):
            yield protos.Count(value=value)
        if request.value == FAILING_COUNT:
            abort_with_traceback(context)

    def AddUp(self, requests, context):
        return protos.Count(value=sum(request.value for request in requests))

    def Chat(self, requests, context):
        for request in requests:
            yield protos.HelloReply(message=request.name.upper())

    def Sleep(self, request, context):
        left = context.time_remaining()
        time.sleep(request.value / 1000)
        return protos.Count(value=round(left * 1000))


def serve():
    server = grpc.server(futures.ThreadPoolExecutor(max_workers=16))
    services.add_GreeterServicer_to_server(Greeter(), server)
    port = server.add_insecure_port("127.0.0.1:0")
    server.start()
    print(port, flush=True)
    sys.stdin.read()
    server.stop(None)


def call(port):
    with grpc.insecure_channel(f"127.0.0.1:{port}") as channel:
        stub = services.GreeterStub(channel)
        result = {}
        reply, done = stub.SayHello.with_call(protos.HelloRequest(name="Ann"), metadata=[("tenant", "!")])
        result["hello"] = reply.message
        result["head"] = dict(done.initial_metadata()).get("served-by")
        result["trailer"] = dict(done.trailing_metadata()).get("cost-bin", b"").hex()
        result["count"] = sum(item.value for item in stub.CountTo(protos.Count(value=10000)))
        result["sum"] = stub.AddUp(protos.Count(value=value) for value in range(1000)).value
        names = ["a", "b", "c"]
        result["chat"] = [item.message for item in stub.Chat(protos.HelloRequest(name=name) for name in names)]
        large = "x" * 3_000_000
        result["large"] = len(stub.SayHello(protos.HelloRequest(name=large)).message)
        many = [stub.SayHello.future(protos.HelloRequest(name=str(index))) for index in range(1000)]
        result["many"] = len({future.result().message for future in many})
        try:
            stub.SayHello(protos.HelloRequest())
        except grpc.RpcError as error:
            missing = protos.NameMissing()
            rpc_status.from_call(error).details[0].Unpack(missing)
            result["error"] = [error.code().name, error.details(), missing.field]
        try:
            stub.Sleep(protos.Count(value=5000), timeout=0.2)
        except grpc.RpcError as error:
            result["late"] = error.code().name
        stream = stub.CountTo(protos.Count(value=4_000_000_000))
        next(stream)
        stream.cancel()
        unknown = channel.unary_unary("/peers.Greeter/Nothing")
        try:
            unknown(b"")
        except grpc.RpcError as error:
            result["unknown"] = error.code().name
        compressed = stub.SayHello(protos.HelloRequest(name="y" * 5000), compression=grpc.Compression.Gzip)
        result["compressed"] = len(compressed.message)
        print(json.dumps(result))


def call_with_silence(address, seconds):
    def requests():
        yield protos.HelloRequest(name="before")
        time.sleep(seconds)
        yield protos.HelloRequest(name="after")

    with grpc.insecure_channel(address) as channel:
        for reply in services.GreeterStub(channel).Chat(requests()):
            print(reply.message, flush=True)


if sys.argv[1] == "server":
    serve()
elif sys.argv[1] == "silent":
    call_with_silence(sys.argv[2], int(sys.argv[3]))
else:
    call(sys.argv[2])
