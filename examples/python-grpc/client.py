import os

import grpc

# Compiles the .proto file at start, with grpcio-tools.
messages, services = grpc.protos_and_services("quotes.proto")

with grpc.insecure_channel(f"127.0.0.1:{os.environ.get('PORT', 50051)}") as channel:
    quotes = services.QuotesStub(channel)
    print("ACME costs", quotes.GetPrice(messages.PriceRequest(symbol="ACME")).price_cents)
    for price in quotes.ListPrices(messages.ListRequest()):
        print(price.symbol, price.price_cents)
    try:
        quotes.GetPrice(messages.PriceRequest(symbol="NONE"))
    except grpc.RpcError as error:
        print("NONE:", error.code().name.lower())
