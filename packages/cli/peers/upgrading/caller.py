"""Calls shop.Shop/Find with the code that protoc generated in the current folder: caller.py ADDRESS REQUESTS_AS_JSON."""
import json
import sys

import grpc
from google.protobuf.json_format import MessageToDict

sys.path.insert(0, ".")
from deployed_pb2 import Query
from deployed_pb2_grpc import ShopStub

shop = ShopStub(grpc.insecure_channel(sys.argv[1], [("grpc.enable_http_proxy", 0)]))
replies = [shop.Find(Query(**fields), timeout=60) for fields in json.loads(sys.argv[2])]
print(json.dumps([MessageToDict(reply, always_print_fields_with_no_presence=True) for reply in replies]))
