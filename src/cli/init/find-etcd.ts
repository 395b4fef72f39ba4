const TIMEOUT_MS = 2000;

/** Returns true if etcd responds at the address. etcd serves `/version` without authentication. */
export async function isEtcd(address: string): Promise<boolean> {
  try {
    const signal = AbortSignal.timeout(TIMEOUT_MS);
    // Redirects are not followed, so that only the given server is contacted.
    const response = await fetch(new URL('/version', address), { signal, redirect: 'manual' });
    const answer: unknown = await response.json();
    return typeof answer === 'object' && answer !== null && 'etcdserver' in answer;
  } catch {
    return false;
  }
}
