// esbuild's text loader imports a .proto file as a string.
declare module "*.proto" {
  const text: string;
  export default text;
}
