import type { Call } from '../../raft/client/calls.ts';
import { type Fields, fieldsOf, fromBase64, numberOf, recordsOf, toBase64 } from './gateway.ts';
import type { GatewayRequest } from './requests.ts';

type Operation = Extract<
  Extract<Call, { type: 'command' }>['command'],
  { type: 'txn' }
>['success'][number];

/** Models whose transactions read and write several keys, without conditions. */
export const TRANSACTION_MODELS: readonly string[] = ['list-append', 'rw-transactions'];

/**
 * One transaction of etcd for all reads and writes, in their order.
 *
 * etcd cannot append, and refuses to put a key twice in one transaction. So a list or a register is
 * a range of keys, and each write puts one of them. Their revisions order the writes of different
 * transactions, and their names those of one. A list is all values in that order, a register the last.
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
    // The first write of a transaction to a register overwrites the first of earlier ones, and so on.
    const earlier = operations.slice(0, i).filter((its) => its.key === key && 'value' in its);
    const unique = operation.type === 'append' ? `-${operation.value}` : '';
    const name = `${key}/${String(earlier.length).padStart(3, '0')}${unique}`;
    return { request_put: { key: toBase64(name), value: toBase64(operation.value) } };
  });
  return {
    path: '/v3/kv/txn',
    body: () => ({ success }),
    told: ({ responses }) => ({
      value: recordsOf(responses).map((response) => {
        const values = valuesInOrder(response);
        return model === 'list-append' ? values.join('') : (values.at(-1) ?? null);
      }),
      applied: true,
    }),
  };
}

/** etcd returns a range in the order of names, and this sort keeps it within one revision. */
function valuesInOrder({ response_range: range }: Fields): readonly string[] {
  return recordsOf(fieldsOf(range)?.['kvs'])
    .toSorted((a, b) => numberOf(a['mod_revision']) - numberOf(b['mod_revision']))
    .map(({ value }) => fromBase64(value));
}
