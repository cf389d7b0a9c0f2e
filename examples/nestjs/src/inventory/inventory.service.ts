import { BadRequestException, Injectable, NotFoundException, UnprocessableEntityException } from "@nestjs/common";
import type { Product, Quote, QuoteRequest } from "../contract";
import { ProductRepository } from "./product.repository";

/** An ordinary provider of the monolith. After the split, its methods are the handlers of the contract. */
@Injectable()
export class InventoryService {
  constructor(private readonly products: ProductRepository) {}

  async getProduct(sku: string): Promise<Product> {
    const product = await this.products.find(sku);
    if (product === undefined) throw new NotFoundException(`Unknown product ${sku}`);
    return product;
  }

  async quote({ sku, quantity }: QuoteRequest): Promise<Quote> {
    if (!Number.isInteger(quantity) || quantity < 1) throw new BadRequestException("Invalid quantity");
    const { available, cents } = await this.getProduct(sku);
    if (quantity > available) throw new UnprocessableEntityException({ reason: "out_of_stock", available });
    return { totalCents: quantity * cents };
  }
}
