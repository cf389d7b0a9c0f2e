import type { TLSSocket } from "node:tls";
import type { PeerCertificate } from "@pipit/core";

/** The peer's certificate, if it sent one and it was verified. */
export function peerCertificate(socket: TLSSocket): PeerCertificate | undefined {
  if (!socket.authorized) return undefined;
  const certificate = socket.getPeerX509Certificate();
  if (certificate === undefined) return undefined;
  return {
    commonName: commonName(certificate.subject ?? ""),
    subjectAltNames: subjectAltNames(certificate.subjectAltName ?? ""),
    fingerprint256: certificate.fingerprint256.replaceAll(":", "").toLowerCase(),
  };
}

/**
 * Returns the last, most specific common name of a subject: Active Directory lists groups first, as in `CN=Users`,
 * `CN=Ada`. Node separates attributes by newlines or ` + `, and escapes both within values (RFC 2253).
 */
export function commonName(subject: string): string {
  const names = subject.split(/\n| \+ /u).filter((part) => part.startsWith("CN="));
  const escaped = names.at(-1)?.slice("CN=".length) ?? "";
  return escaped.replaceAll(/\\([0-9A-F]{2})|\\(.)/gu, (_, code: string | undefined, char: string) =>
    code === undefined ? char : String.fromCharCode(Number.parseInt(code, 16)),
  );
}

/**
 * Parses Node's subject alternative names: `DNS:a.example, IP Address:10.0.0.1, URI:"…"`. Node JSON-quotes ambiguous
 * values, such as those with a comma, so that a certificate cannot inject a name.
 */
export function subjectAltNames(text: string): string[] {
  const names: string[] = [];
  for (const [, kind, quoted, plain] of text.matchAll(
    /(?:^|, )(DNS|URI|IP Address):(?:("(?:[^"\\]|\\.)*")|([^,]*))/gu,
  )) {
    const value = quoted === undefined ? plain : String(JSON.parse(quoted));
    names.push(`${kind === "IP Address" ? "IP" : kind}:${value}`);
  }
  return names;
}
