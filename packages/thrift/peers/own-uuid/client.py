"""Calls a port with both protocols, and prints the replies. Takes the folder of the generated code, the port and an id."""
import json
import sys

from thrift.protocol.TBinaryProtocol import TBinaryProtocol
from thrift.protocol.TCompactProtocol import TCompactProtocol
from thrift.transport.TSocket import TSocket
from thrift.transport.TTransport import TFramedTransport

generated, port, uuid = sys.argv[1:]
sys.path.insert(0, generated)
from depot import Depot
from depot.ttypes import Parcel

replies = []
for protocol in (TBinaryProtocol, TCompactProtocol):
    transport = TFramedTransport(TSocket("127.0.0.1", int(port)))
    transport.open()
    replies.append(vars(Depot.Client(protocol(transport)).put(uuid, Parcel(uuid, [uuid], {uuid: uuid}))))
    transport.close()
print(json.dumps(replies))
