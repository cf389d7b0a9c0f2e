export { installNacos as install } from "../../../registry-drivers/peers/extended/nacos-server.ts";
