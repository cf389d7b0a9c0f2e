export { fieldOf } from "@pipit/connection/unstable";
