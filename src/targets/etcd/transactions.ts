import type { Call } from '../../raft/client/calls.ts';
import { type JsonFields, asFields, fromBase64, asNumber, asRecords, toBase64 } from './gateway.ts';
import type { GatewayRequest } from './requests.ts';

type Operation = Extract<
  Extract<Call, { type: 'command' }>['command'],
  { type: 'txn' }
>['success'][number];

/** Models whose transactions read and write several keys, without conditions. */
export const TRANSACTION_MODELS: readonly string[] = ['list-append', 'rw-transactions'];

/**
 * Builds one etcd transaction for all reads and writes, in order.
 *
 * etcd cannot append, and rejects two puts of a key in one transaction. So a list or register is a
 * key range, and each write puts one key. Revisions order writes across transactions, and key names
 * order them within one. A list is all values in that order; a register is the last value.
 */
export function transactionRequest(
  model: string,
  operations: readonly Operation[],
  { isSerializable }: { readonly isSerializable: boolean },
): GatewayRequest {
  const success = operations.map((operation, i) => {
    const { key } = operation;
    if (!('value' in operation)) {
      // '0' is the character after '/'.
      const range = { key: toBase64(`${key}/`), range_end: toBase64(`${key}0`) };
      return { request_range: { ...range, serializable: isSerializable } };
    }
    // A transaction's nth write to a register overwrites the nth write of earlier transactions.
    const earlier = operations.slice(0, i).filter((item) => item.key === key && 'value' in item);
    const unique = operation.type === 'append' ? `-${operation.value}` : '';
    const name = `${key}/${String(earlier.length).padStart(3, '0')}${unique}`;
    return { request_put: { key: toBase64(name), value: toBase64(operation.value) } };
  });
  return {
    path: '/v3/kv/txn',
    body: () => ({ success }),
    parseResponse: ({ responses }) => ({
      value: asRecords(responses).map((response) => {
        const values = valuesInOrder(response);
        return model === 'list-append' ? values.join('') : (values.at(-1) ?? null);
      }),
      applied: true,
    }),
  };
}

/** etcd returns keys sorted by name, and this stable sort keeps that order within a revision. */
function valuesInOrder({ response_range: range }: JsonFields): readonly string[] {
  return asRecords(asFields(range)?.['kvs'])
    .toSorted((a, b) => asNumber(a['mod_revision']) - asNumber(b['mod_revision']))
    .map(({ value }) => fromBase64(value));
}
