"""Serves lease.proto until its input ends, or calls the server at the given address with each pair of nanoseconds."""
import json
import sys
from concurrent.futures import ThreadPoolExecutor

import grpc

messages, services = grpc.protos_and_services("lease.proto")


def count(lease):
    # ToJsonString rejects fields that break Protobuf's rules for signs and ranges.
    lease.at.ToJsonString()
    lease.ttl.ToJsonString()
    return messages.Nanos(at=str(lease.at.ToNanoseconds()), ttl=str(lease.ttl.ToNanoseconds()))


def create(nanos):
    lease = messages.Lease()
    lease.at.FromNanoseconds(int(nanos.at))
    lease.ttl.FromNanoseconds(int(nanos.ttl))
    return lease


class Leases(services.LeasesServicer):
    def Count(self, request, context):
        return count(request)

    def Create(self, request, context):
        return create(request)


if len(sys.argv) == 1:
    server = grpc.server(ThreadPoolExecutor(1))
    services.add_LeasesServicer_to_server(Leases(), server)
    port = server.add_insecure_port("127.0.0.1:0")
    server.start()
    print(port, flush=True)
    sys.stdin.read()
    server.stop(0).wait()
else:
    with grpc.insecure_channel(sys.argv[1]) as channel:
        leases = services.LeasesStub(channel)
        for fields in json.loads(sys.argv[2]):
            nanos = messages.Nanos(**fields)
            for result in (leases.Count(create(nanos)), count(leases.Create(nanos))):
                print(result.at, result.ttl)
