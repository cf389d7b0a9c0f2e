import json
import os
from datetime import datetime, timezone
from uuid import UUID

from shop import Client, models as m
from shop.api.shop_shop import (
    shop_shop_containers,
    shop_shop_log,
    shop_shop_release,
    shop_shop_remove,
    shop_shop_reserve,
    shop_shop_scalars,
    shop_shop_untyped,
    shop_shop_zod,
)

client = Client(base_url=os.environ["URL"], httpx_args={"trust_env": False})
item = m.Item(sku="tea")

scalars = shop_shop_scalars.sync(
    client=client,
    body=m.Scalars(
        id="18446744073709551615",
        big=9007199254740991,
        price=1234567.891,
        ratio=0.5,
        at=datetime(2030, 1, 31, 12, tzinfo=timezone.utc),
        key=UUID("123e4567-e89b-42d3-a456-426614174000"),
        data="AP8=",
        text="é",
    ),
)
containers = shop_shop_containers.sync(
    client=client,
    body=m.Containers(
        stock=[["tea", 3]],
        point=[1.5, "north"],
        nothing=[],
        tags=["new"],
        prices=m.ContainersPrices.from_dict({"tea": 0.1}),
        note=None,
        gift=item,
        state=m.ContainersStateType0.PAID,
        size=m.ContainersSize.LARGE,
        payment=m.ContainersPaymentType1(type_="voucher", value=item),
        namesake=m.Item2(line=2),
        tree=m.Tree(size=1, children=[m.Tree(size=2, children=[])]),
    ),
)
place = shop_shop_zod.sync(
    client=client,
    body=m.ShopShopZodBody(
        height=8848.8612345,
        position=[27.9, 86.9],
        name=None,
        at=datetime(2030, 1, 31, 12, tzinfo=timezone.utc),
        ids=["7", "18446744073709551615"],
    ),
)
reserved = shop_shop_reserve.sync(client=client, body=item, pipit_key="order-1")
released = shop_shop_release.sync(client=client, body=item)
untyped = shop_shop_untyped.sync(client=client, body={"any": [True]})
shop_shop_remove.sync(client=client, body=item)
shop_shop_log.sync(client=client, body=item)

[sold_out] = [detail for detail in released.details if isinstance(detail, m.ShopShopReleaseErrorSoldOut)]
result = {
    "id": scalars.id,
    "price": scalars.price,
    "stock": containers.stock,
    "height": place.height,
    "receipt": reserved.number,
    "code": released.code,
    "left": sold_out.debug.left,
    "untyped": untyped,
}
print(json.dumps(result))
