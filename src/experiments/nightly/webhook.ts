import http from 'node:http';
import https from 'node:https';

/**
 * Posts JSON as curl would: through the proxy of `HTTPS_PROXY` or `HTTP_PROXY` unless `NO_PROXY` names the
 * host, and with the address's user name and password as basic authentication. Node's `fetch` does neither.
 * Redirects are not followed.
 *
 * @returns the status of the response
 * @throws Node's error, whose message may contain the address or the proxy's password
 */
export async function postJson(address: URL, body: object, signal: AbortSignal): Promise<number> {
  const client = address.protocol === 'https:' ? https : http;
  const agent = new client.Agent({ proxyEnv: readProxyVariables() });
  const headers = { 'content-type': 'application/json', 'user-agent': 'gong' };
  const { promise, resolve, reject } = Promise.withResolvers<number>();
  // A request that still waits for the proxy's tunnel does not react to its signal.
  const abort = (): void => reject(signal.reason);
  signal.addEventListener('abort', abort);
  try {
    signal.throwIfAborted();
    client
      .request(address, { method: 'POST', headers, agent, signal })
      .on('response', (response) => resolve(response.destroy().statusCode ?? 0))
      .on('error', reject)
      .end(JSON.stringify(body));
    return await promise;
  } finally {
    signal.removeEventListener('abort', abort);
    agent.destroy();
  }
}

/** Node ignores a proxy without a scheme, such as `proxy:3128`. curl assumes `http://`, and so does Gong. */
function readProxyVariables(): NodeJS.ProcessEnv {
  const env = { ...process.env };
  for (const name of ['HTTP_PROXY', 'HTTPS_PROXY', 'http_proxy', 'https_proxy']) {
    const proxy = env[name] ?? '';
    if (proxy !== '' && !proxy.includes('://')) env[name] = `http://${proxy}`;
  }
  return env;
}
