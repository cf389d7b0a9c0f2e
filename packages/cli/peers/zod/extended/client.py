import sys

import grpc
import shop_pb2
import shop_pb2_grpc

shop = shop_pb2_grpc.ShopStub(grpc.insecure_channel(sys.argv[1]))
order = shop_pb2.Order(count=3, status=shop_pb2.ORDER_STATUS_OPEN)
order.created_at.FromMilliseconds(1700000000123)
for order.id in (0, 2**63 - 2):
    reply = shop.Next(order)
    has_note = str(reply.HasField("note")).lower()
    print(reply.id, reply.created_at.ToMilliseconds(), shop_pb2.OrderStatus.Name(reply.status), has_note)
print(len(list(shop.Repeat(order))))
order.count = 0
try:
    shop.Next(order)
except grpc.RpcError as error:
    print(error.code().value[0], error.details())
