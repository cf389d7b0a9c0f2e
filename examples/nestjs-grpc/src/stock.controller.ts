// An ordinary NestJS gRPC controller, with a guard, a pipe and a filter. Nothing here knows about Pipit.
import { type Metadata, status } from "@grpc/grpc-js";
import {
  type CanActivate,
  Catch,
  Controller,
  type ExecutionContext,
  NotFoundException,
  type PipeTransform,
  type RpcExceptionFilter,
  UseFilters,
  UseGuards,
} from "@nestjs/common";
import { GrpcMethod, GrpcStreamMethod, Payload, RpcException } from "@nestjs/microservices";
import { BehaviorSubject, map, type Observable, reduce, tap, throwError } from "rxjs";

class ApiKeyGuard implements CanActivate {
  canActivate(context: ExecutionContext): boolean {
    const [key] = context.switchToRpc().getContext<Metadata>().get("x-api-key");
    if (key && key === process.env.API_KEY) return true;
    throw new RpcException({ code: status.UNAUTHENTICATED, message: "Wrong API key" });
  }
}

class SkuPipe implements PipeTransform<string | undefined, string> {
  transform(sku: string | undefined): string {
    if (!sku) throw new RpcException({ code: status.INVALID_ARGUMENT, message: "sku is required" });
    return sku.toLowerCase();
  }
}

@Catch(NotFoundException)
class NotFoundFilter implements RpcExceptionFilter {
  catch({ message }: NotFoundException): Observable<never> {
    return throwError(() => ({ code: status.NOT_FOUND, message }));
  }
}

@Controller()
@UseGuards(ApiKeyGuard)
@UseFilters(NotFoundFilter)
export class StockController {
  private readonly products = new Map([
    ["tea", { priceCents: "450", units: new BehaviorSubject(3) }],
    ["coffee", { priceCents: "900", units: new BehaviorSubject(0) }],
  ]);

  @GrpcMethod("Stock")
  getItem(@Payload("sku", SkuPipe) sku: string) {
    const { priceCents, units } = this.find(sku);
    const availability = units.value > 0 ? "AVAILABILITY_IN_STOCK" : "AVAILABILITY_SOLD_OUT";
    return { sku, units: units.value, price_cents: priceCents, availability };
  }

  @GrpcMethod("Stock")
  watchItem(@Payload("sku", SkuPipe) sku: string) {
    return this.find(sku).units.pipe(map(() => this.getItem(sku)));
  }

  @GrpcStreamMethod("Stock")
  restock(deliveries: Observable<{ sku: string; units: number }>) {
    return deliveries.pipe(
      tap((delivery) => {
        const { units } = this.find(delivery.sku);
        units.next(units.value + delivery.units);
      }),
      reduce((receipt, { units }) => ({ total_units: receipt.total_units + units }), { total_units: 0 }),
    );
  }

  @GrpcStreamMethod("Stock")
  getItems(requests: Observable<{ sku: string }>) {
    return requests.pipe(map(({ sku }) => this.getItem(sku)));
  }

  private find(sku: string) {
    const product = this.products.get(sku);
    if (!product) throw new NotFoundException(`No product ${sku}`);
    return product;
  }
}
