import { type Answer, decodeValue, HttpClient, type TargetDefinition } from 'gong/target';

export const target: TargetDefinition = {
  // The operations that the client supports, and the store's consistency guarantee.
  functions: ['read', 'write', 'cas'],
  promises: () => ({ consistency: 'linearizable' }),

  // Checks that a node is ready. Undefined or an exception means that it is not.
  async probe(url, timeoutNs) {
    await using http = new HttpClient(url);
    const { status } = await http.request({ method: 'GET', path: '/health' }, timeoutNs);
    return status === 200 ? {} : undefined;
  },

  // Each client has one connection and one pending operation, and never retries.
  connect(url) {
    const http = new HttpClient(url);
    return {
      async invoke({ f, key = '', value }, deadlineNs): Promise<Answer> {
        const path = `/kv/${encodeURIComponent(key)}`;
        if (f === 'read') {
          const { status, body } = await http.request({ method: 'GET', path }, deadlineNs);
          if (status === 404) return { type: 'ok', value: null };
          return status === 200 ? { type: 'ok', value: decodeValue(body) } : unclear(status);
        }
        if (f === 'write') {
          const body = JSON.stringify(value);
          const { status } = await http.request({ method: 'PUT', path, body }, deadlineNs);
          return status === 204 ? { type: 'ok' } : unclear(status);
        }
        const [from, to] = Array.isArray(value) ? value.map(encode) : [];
        const { status, body } = await http.request(
          { method: 'POST', path: `${path}/cas`, body: JSON.stringify({ from, to }) },
          deadlineNs,
        );
        if (status !== 200) return unclear(status);
        return { type: 'ok', applied: JSON.parse(body).applied };
      },
      close: () => http.close(),
    };
  },
};

/** Values are stored as JSON; null means that the key is absent. */
function encode(value: unknown): string | null {
  return value === null ? null : JSON.stringify(value);
}

/** Unless the response proves that the operation failed, its outcome is unknown. */
function unclear(status: number): Answer {
  return { type: 'info', error: `status ${status}` };
}
