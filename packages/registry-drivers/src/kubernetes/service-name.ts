/** A Service of Kubernetes, and which port of its pods to call. */
export interface KubernetesService {
  readonly name: string;
  /** The namespace; undefined for the registry's default namespace. */
  readonly namespace: string | undefined;
  /** The port's name or number; undefined if the Service has a single port. */
  readonly port: string | number | undefined;
}

const label = "[a-z0-9](?:[-a-z0-9]*[a-z0-9])?";
const pattern = new RegExp(
  `^(?<name>${label})(?:\\.(?<namespace>${label})(?:\\.svc(?:\\.[-a-z0-9.]+)?)?)?(?::(?<port>[a-z0-9-]+))?$`,
);

/**
 * Parses `quotes`, `quotes:rpc`, `quotes.shop:50051` or `quotes.shop.svc.cluster.local:50051`.
 *
 * @throws TypeError for any other format
 */
export function parseKubernetesService(text: string): KubernetesService {
  const groups = pattern.exec(text)?.groups;
  if (groups === undefined) {
    throw new TypeError(
      `Cannot look up ${JSON.stringify(text)} in Kubernetes: expected a Service such as "quotes", "quotes:rpc" ` +
        `or "quotes.shop:50051"`,
    );
  }
  const { name = "", namespace, port } = groups;
  return { name, namespace, port: port !== undefined && /^\d+$/.test(port) ? Number(port) : port };
}
