import os
from concurrent.futures import ThreadPoolExecutor

import grpc

# Compiles the .proto file at start, with grpcio-tools.
messages, services = grpc.protos_and_services("quotes.proto")

PRICES = {"ACME": 1250, "PIPIT": 990}


class Quotes(services.QuotesServicer):
    def GetPrice(self, request, context):
        if request.symbol not in PRICES:
            context.abort(grpc.StatusCode.NOT_FOUND, f"Unknown symbol {request.symbol}")
        return messages.Price(symbol=request.symbol, price_cents=PRICES[request.symbol])

    def ListPrices(self, request, context):
        for symbol, price_cents in PRICES.items():
            yield messages.Price(symbol=symbol, price_cents=price_cents)


server = grpc.server(ThreadPoolExecutor())
services.add_QuotesServicer_to_server(Quotes(), server)
port = server.add_insecure_port(f"127.0.0.1:{os.environ.get('PORT', 50051)}")
server.start()
print(f"Listening on port {port}", flush=True)
server.wait_for_termination()
