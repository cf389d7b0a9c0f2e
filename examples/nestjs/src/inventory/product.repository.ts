import { Injectable } from "@nestjs/common";
import type { Product } from "../contract";

const products: readonly Product[] = [{ sku: "tea", available: 3, cents: 450 }];

/** Stands in for the database that all instances share. */
@Injectable()
export class ProductRepository {
  find(sku: string): Promise<Product | undefined> {
    return Promise.resolve(products.find((product) => product.sku === sku));
  }
}
