package main

import (
	"context"
	"encoding/json"
	"os"
	"time"

	"github.com/google/uuid"
)

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func main() {
	client := must(NewClientWithResponses(os.Getenv("URL")))
	ctx := context.Background()
	item := Item{Sku: "tea"}

	scalars := must(client.ShopShopScalarsWithResponse(ctx, Scalars{
		Id:    "18446744073709551615",
		Big:   9007199254740991,
		Price: 1234567.891,
		Ratio: 0.5,
		At:    time.Date(2030, 1, 31, 12, 0, 0, 0, time.UTC),
		Key:   uuid.MustParse("123e4567-e89b-42d3-a456-426614174000"),
		Data:  []byte{0, 255},
		Text:  "é",
	}))
	body := Containers{
		Stock:    [][]any{{"tea", 3}},
		Point:    []any{1.5, "north"},
		Nothing:  []any{},
		Tags:     []string{"new"},
		Prices:   map[string]float64{"tea": 0.1},
		Gift:     &item,
		Size:     Large,
		Namesake: Item2{Line: 2},
		Tree:     Tree{Size: 1, Children: []Tree{{Size: 2, Children: []Tree{}}}},
	}
	check(body.State.FromContainersState0(Paid))
	check(body.Payment.FromContainersPayment1(ContainersPayment1{Type: Voucher, Value: item}))
	containers := must(client.ShopShopContainersWithResponse(ctx, body))
	place := must(client.ShopShopZodWithResponse(ctx, ShopShopZodJSONRequestBody{
		Height:   8848.8612345,
		Position: []any{27.9, 86.9},
		At:       time.Date(2030, 1, 31, 13, 0, 0, 0, time.FixedZone("CET", 3600)),
		Ids:      []string{"7", "18446744073709551615"},
	}))
	reserved := must(client.ShopShopReserveWithResponse(ctx, &ShopShopReserveParams{PipitKey: "order-1"}, item))
	released := must(client.ShopShopReleaseWithResponse(ctx, item))
	untyped := must(client.ShopShopUntypedWithResponse(ctx, map[string]any{"any": []bool{true}}))
	must(client.ShopShopRemoveWithResponse(ctx, item))
	must(client.ShopShopLogWithResponse(ctx, item))

	soldOut := must((*released.JSONDefault.Details)[0].AsShopShopReleaseErrorSoldOut())
	check(json.NewEncoder(os.Stdout).Encode(map[string]any{
		"id":      scalars.JSON200.Id,
		"price":   scalars.JSON200.Price,
		"stock":   containers.JSON200.Stock,
		"height":  place.JSON200.Height,
		"receipt": reserved.JSON200.Number,
		"code":    released.JSONDefault.Code,
		"left":    soldOut.Debug.Left,
		"untyped": untyped.JSON200,
	}))
}
