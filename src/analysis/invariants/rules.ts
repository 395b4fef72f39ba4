import type { Invariant } from '../../contracts/custom-workload.ts';
import { parseDuration, SECOND } from '../../lib/duration.ts';
import type { InvariantRules } from './judge.ts';

const WITHIN_NS_MAX = 3600 * SECOND;

/** Reads `invariants` and `finalRead` of a workload. Returns a message if one of them is invalid. */
export function readInvariantRules(file: string, workload: object): InvariantRules | string {
  const { invariants = {}, finalRead } = workload as Partial<Record<string, unknown>>;
  const isObject = (value: unknown): value is Record<string, unknown> =>
    typeof value === 'object' && value !== null && !Array.isArray(value);
  const entries = isObject(invariants) ? Object.entries(invariants) : undefined;
  if (entries === undefined || entries.some(([, one]) => typeof one !== 'function'))
    return "invariants must be an object of functions, such as { 'no money is lost'({ final }) { … } }";
  const rules = { file, invariants: new Map(entries as [string, Invariant][]) };
  if (finalRead === undefined || typeof finalRead === 'string')
    return { ...rules, finalRead, withinNs: undefined };
  const { f, within, wait = within, ...others } = isObject(finalRead) ? finalRead : {};
  const withinNs = typeof within === 'string' ? parseDuration(within) : undefined;
  const isTime = withinNs !== undefined && withinNs <= WITHIN_NS_MAX;
  if (typeof f !== 'string' || !isTime || Object.keys(others).length > 0)
    return "finalRead must be a name, or an object such as { f: 'jobs', within: '30s' } with at most 1h";
  if (entries.length === 0) return 'finalRead.within needs invariants, which end the repetition';
  const waitNs = typeof wait === 'string' ? parseDuration(wait) : undefined;
  if (waitNs === undefined || waitNs > withinNs)
    return "finalRead.wait must be a duration such as '5s', and at most finalRead.within";
  return { ...rules, finalRead: f, withinNs, waitNs };
}
