import type { RequestLimit } from '../../contracts/footprint.ts';
import type { Target } from '../../contracts/target.ts';
import { usageError } from '../../lib/failure-message.ts';
import { parseSize } from '../../lib/size.ts';
import { invalidValueError } from './flag-values.ts';

/**
 * Makes the target enforce `--request-limit`, or its own default. Returns undefined if nobody bills the
 * requests of this run.
 *
 * @param reachesEndpoints - whether the target's clients send the load to a running store
 * @throws UserError (`usage`)
 */
export function applyRequestLimit(
  text: string | undefined,
  { name, meter }: Target,
  reachesEndpoints: boolean,
): RequestLimit | undefined {
  if (meter !== undefined && reachesEndpoints) {
    const limit = text === undefined ? meter.defaultLimit : parseLimit(text, meter.defaultLimit);
    meter.enforce(limit);
    return limit;
  }
  if (text === undefined) return undefined;
  throw usageError({
    code: 'GONG-E614',
    what: `--request-limit cannot be used with ${meter === undefined ? name : 'this run'}`,
    why: 'Gong counts only the requests that its own S3 client sends to --endpoints',
    fix: 'remove --request-limit',
  });
}

/** Parses a number of requests, a size, or both. */
function parseLimit(text: string, fallback: RequestLimit): RequestLimit {
  if (text === 'none') return { requests: Infinity, bytes: Infinity };
  const parts = text.split(',').map((part) => part.trim());
  const [requests] = parts.filter((part) => /^\d{1,15}$/.test(part)).map(Number);
  const [bytes] = parts.flatMap((part) => parseSize(part) ?? []);
  if ([requests, bytes].filter((one) => (one ?? 0) > 0).length === parts.length)
    return { requests: requests ?? fallback.requests, bytes: bytes ?? fallback.bytes };
  const form = 'a number of requests, a size, both, or none';
  throw invalidValueError('--request-limit', text, form, '1000000,10GiB');
}
