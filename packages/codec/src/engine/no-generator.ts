// `#generator` under the `workerd` import condition: Cloudflare Workers forbid `new Function` while they handle a request.
export const compile = undefined;
