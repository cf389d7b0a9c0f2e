// `#default-transport` without the `pipit-json-server` export condition.
export { tcpServer } from "@pipit/transport-tcp/internal";
