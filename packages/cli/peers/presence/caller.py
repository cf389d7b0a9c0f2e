"""Calls each method of lots.proto with each request of a JSON list, and prints the reply or the status code."""
import json
import sys

import grpc

messages, services = grpc.protos_and_services("lots.proto")
with grpc.insecure_channel(sys.argv[1]) as channel:
    lots = services.LotsStub(channel)
    for method in ("Zod", "Codec"):
        for fields in json.loads(sys.argv[2]):
            try:
                print(getattr(lots, method)(getattr(messages, method + "Request")(**fields)).text)
            except grpc.RpcError as error:
                print(error.code().value[0])
