import { gatewayRoutes } from "./routes.ts";
import { holdsThroughGateway } from "./suite.ts";

holdsThroughGateway(gatewayRoutes.fetch);
