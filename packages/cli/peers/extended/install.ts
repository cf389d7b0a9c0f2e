export { installNacos as install } from "../../../registry/peers/extended/nacos-server.ts";
