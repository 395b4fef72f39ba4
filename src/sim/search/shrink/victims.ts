import type { Json } from '../../../../checker/index.ts';
import { scenarioNodeNames, type ScheduledFault } from '../scenario.ts';
import type { ShrinkCandidateGenerator, FailingRun } from './candidate.ts';

/** The fields of a simulator fault that select victims. */
const VICTIM_SELECTOR_FIELDS: ReadonlySet<string> = new Set(['victims', 'of']);

/** Replaces victim selectors with a single named node, which is easier to read. */
export function* pinVictimsToOneNode(best: () => FailingRun): ShrinkCandidateGenerator {
  yield* pinNemesisFaults(best);
  for (let at = 0; at < best().scenario.faults.length; at++) {
    for (const node of scenarioNodeNames(best().scenario)) {
      const { scenario } = best();
      const fault = scenario.faults[at];
      if (fault === undefined || fault.what.type === 'nemesis') break;
      const what = pinVictimsToNode(
        fault.what as unknown as Json,
        node,
      ) as unknown as typeof fault.what;
      if (JSON.stringify(what) === JSON.stringify(fault.what)) break;
      const faults = scenario.faults.with(at, { ...fault, what });
      const pinned = { ...scenario, faults };
      if (yield { what: 'pin a victim', scenario: pinned, isSimpler: true }) break;
    }
  }
}

/** Pins each nemesis fault to the victims that it had in the failing run. */
function* pinNemesisFaults(best: () => FailingRun): ShrinkCandidateGenerator {
  const { scenario, result } = best();
  let isNew = false;
  const faults = scenario.faults.map((fault): ScheduledFault => {
    const { what } = fault;
    if (what.type !== 'nemesis' || what.pinned !== undefined) return fault;
    const resolved = result.injected.find((one) => one.fault === fault)?.resolved;
    if (resolved === undefined) return fault;
    isNew = true;
    const { victims, value } = resolved;
    return { ...fault, what: { ...what, pinned: { victims, value } } };
  });
  if (isNew) yield { what: 'pin the victims', scenario: { ...scenario, faults }, isSimpler: true };
}

/** Replaces every victim selection with `node`, unless it already names a single node. */
function pinVictimsToNode(json: Json, node: string): Json {
  if (json === null || typeof json !== 'object' || Array.isArray(json)) return json;
  return Object.fromEntries(
    Object.entries(json).map(([name, value = null]: [string, Json | undefined]) => {
      if (!VICTIM_SELECTOR_FIELDS.has(name)) return [name, pinVictimsToNode(value, node)];
      return [name, Array.isArray(value) && value.length === 1 ? value : [node]];
    }),
  );
}
