"""A Users service on grpcio. `server` prints its port, and `client PORT PATCH` prints the result of one call.

The server's reply has the request that it got, as JSON, in the field `name`.
"""
import json
import sys
from concurrent.futures import ThreadPoolExecutor

import grpc

messages, services = grpc.protos_and_services("users.proto")


class Users(services.UsersServicer):
    def Update(self, patch, context):
        fields = {name: getattr(patch, name) for name in ("name", "email") if patch.HasField(name)}
        return messages.User(name=json.dumps({**fields, "age": patch.age}))


if sys.argv[1] == "server":
    server = grpc.server(ThreadPoolExecutor(1))
    services.add_UsersServicer_to_server(Users(), server)
    port = server.add_insecure_port("127.0.0.1:0")
    server.start()
    print(port, flush=True)
    sys.stdin.read()
    server.stop(0)
else:
    users = services.UsersStub(grpc.insecure_channel(f"127.0.0.1:{sys.argv[2]}"))
    try:
        user = users.Update(messages.Patch(**json.loads(sys.argv[3])))
        print(json.dumps({"name": user.name, "balance": user.balance, "limit": user.limit}))
    except grpc.RpcError as error:
        print(json.dumps({"error": error.details()}))
