"""Like grpc_peer.py, with the code that Apache Thrift's compiler generates from users.thrift."""
import json
import os
import sys
import threading

from thrift.protocol.TBinaryProtocol import TBinaryProtocol, TBinaryProtocolFactory
from thrift.server.TServer import TSimpleServer
from thrift.Thrift import TApplicationException
from thrift.transport.TSocket import TServerSocket, TSocket
from thrift.transport.TTransport import TFramedTransport, TFramedTransportFactory

sys.path.insert(0, os.environ["THRIFT_USERS"])
from peers import Users
from peers.ttypes import Patch, User


class Handler:
    def update(self, patch):
        fields = {name: value for name, value in vars(patch).items() if value is not None}
        return User(name=json.dumps(fields), balance=0)


class ReportingSocket(TServerSocket):
    def listen(self):
        super().listen()
        print(self.handle.getsockname()[1], flush=True)


if sys.argv[1] == "server":
    socket = ReportingSocket("127.0.0.1", 0)
    server = TSimpleServer(Users.Processor(Handler()), socket, TFramedTransportFactory(), TBinaryProtocolFactory())
    threading.Thread(target=server.serve, daemon=True).start()
    sys.stdin.read()
else:
    transport = TFramedTransport(TSocket("127.0.0.1", int(sys.argv[2])))
    transport.open()
    try:
        user = Users.Client(TBinaryProtocol(transport)).update(Patch(**json.loads(sys.argv[3])))
        print(json.dumps(vars(user)))
    except TApplicationException as error:
        print(json.dumps({"error": error.message}))
