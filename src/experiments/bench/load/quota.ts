import type { Invocation } from '../../../contracts/client.ts';
import { admitOperation } from '../../guards/full-store.ts';
import type { QuotaGuard } from '../../guards/quota-guard.ts';
import type { BenchOperation, KeySpaceSettings } from './operations.ts';
import { findValueBytes, findValueBytesMax } from './values.ts';

/**
 * Makes a sampler return undefined once the guard has stopped the load. Without a guard, the
 * sampler stays as it is.
 */
export function guardSampler<Request>(
  draw: (request: Request) => Invocation,
  guard: QuotaGuard | undefined,
  { type }: BenchOperation,
  data: KeySpaceSettings,
): (request: Request) => Invocation | undefined {
  if (guard === undefined) return draw;
  const admit =
    type === 'workload'
      ? (invocation: Invocation) => admitOperation(guard, invocation)
      : // The load phase has written all keys but those of inserts and transactions.
        ({ f, key = '' }: Invocation) =>
          f === 'read' ||
          f === 'scan' ||
          guard.admitWrite(
            f === 'txn' ? findValueBytesMax(data) : findValueBytes(key, data),
            f === 'insert' || f === 'txn',
          );
  return (request) => {
    const invocation = draw(request);
    return admit(invocation) ? invocation : undefined;
  };
}
