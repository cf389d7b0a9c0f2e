import { type ApplicationInstance, fieldsOf, type InstanceRecord, readInstance } from "../application-instance.ts";

/**
 * Parses an instance's znode, `/services/{application}/{id}`, which has the format of Apache Curator.
 * @throws TypeError or SyntaxError if it is not a Dubbo 3 instance
 */
export function decodeInstance(data: string, application: string): ApplicationInstance {
  const { address, port, payload } = fieldsOf(JSON.parse(data));
  return readInstance(application, { host: address, port, metadata: fieldsOf(payload)["metadata"] });
}

/** Returns the content of an instance's znode. `sinceMs` is the registration time. */
export function encodeInstance(application: string, id: string, record: InstanceRecord, sinceMs: number): string {
  const { host, port, metadata } = record;
  return JSON.stringify({
    name: application,
    id,
    address: host,
    port,
    sslPort: null,
    payload: { "@class": "org.apache.dubbo.registry.zookeeper.ZookeeperInstance", id, name: application, metadata },
    registrationTimeUTC: sinceMs,
    serviceType: "DYNAMIC",
    uriSpec: null,
  });
}
