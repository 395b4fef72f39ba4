/**
 * The ports from 1024 up that `fetch` and browsers refuse to connect to. See
 * https://fetch.spec.whatwg.org/#port-blocking
 */
const FETCH_BLOCKED_PORTS: ReadonlySet<number> = new Set([
  1719, 1720, 1723, 2049, 3659, 4045, 4190, 5060, 5061, 6000, 6566, 6665, 6666, 6667, 6668, 6669,
  6679, 6697, 10_080,
]);

export function isBlockedByFetch(port: number): boolean {
  return FETCH_BLOCKED_PORTS.has(port);
}
