import type { Json } from '../../../../checker/index.ts';
import { scenarioNodeNames, type Scenario, type ScheduledFault } from '../scenario.ts';

/**
 * Returns variants with `count` initial members: one keeps the first nodes, and one keeps those
 * that faults name most often. Spares are kept. Operations on a removed node move to another node.
 */
export function variantsWithFewerNodes(scenario: Scenario, count: number): readonly Scenario[] {
  const all = scenarioNodeNames({ nodes: scenario.nodes });
  const spares = scenarioNodeNames(scenario).slice(scenario.nodes);
  const mentions = new Map(all.map((name) => [name, 0]));
  for (const { what } of scenario.faults) {
    visitJsonStrings(what as unknown as Json, (text) => {
      const known = mentions.get(text);
      if (known !== undefined) mentions.set(text, known + 1);
    });
  }
  const byMentions = all.toSorted((a, b) => (mentions.get(b) ?? 0) - (mentions.get(a) ?? 0));
  const orders = byMentions.every((name, i) => name === all[i]) ? [all] : [all, byMentions];
  return orders.map((order) => ({
    ...keepOnlyNodes(scenario, [...order.slice(0, count), ...spares]),
    nodes: count,
  }));
}

export function withoutLastSpareNode(scenario: Scenario): Scenario {
  const { spares = 0 } = scenario;
  return {
    ...keepOnlyNodes(scenario, scenarioNodeNames(scenario).slice(0, -1)),
    spares: spares - 1,
  };
}

/** @param kept - the remaining nodes, which are renamed to `n1`, `n2`, … in this order */
function keepOnlyNodes(scenario: Scenario, kept: readonly string[]): Scenario {
  const all = scenarioNodeNames(scenario);
  const renamed = new Map<string, string | undefined>(all.map((name) => [name, undefined]));
  for (const [i, name] of kept.entries()) renamed.set(name, `n${i + 1}`);
  const { load } = scenario;
  const operations = load.operations?.map((operation) => {
    const other = `n${(all.indexOf(operation.node) % kept.length) + 1}`;
    return { ...operation, node: renamed.get(operation.node) ?? other };
  });
  return {
    ...scenario,
    faults: scenario.faults.flatMap((fault): readonly ScheduledFault[] => {
      const what = renameNodesInJson(fault.what as unknown as Json, renamed);
      // SAFETY: only node names were replaced and list items removed, so the type still holds.
      return what === undefined ? [] : [{ ...fault, what: what as unknown as typeof fault.what }];
    }),
    load: operations === undefined ? load : { ...load, operations },
  };
}

/**
 * Renames nodes in a JSON value. A removed node is dropped from lists; anywhere else it makes the
 * result undefined.
 */
function renameNodesInJson(
  json: Json,
  renamed: ReadonlyMap<string, string | undefined>,
): Json | undefined {
  if (typeof json === 'string') return renamed.has(json) ? renamed.get(json) : json;
  if (Array.isArray(json))
    return json
      .map((item: Json) => renameNodesInJson(item, renamed))
      .filter((item) => item !== undefined);
  if (json === null || typeof json !== 'object') return json;
  const entries: [string, Json][] = [];
  for (const [name, value] of Object.entries(json)) {
    if (value === undefined) continue;
    const changed = renameNodesInJson(value, renamed);
    if (changed === undefined) return undefined;
    entries.push([name, changed]);
  }
  return Object.fromEntries(entries);
}

function visitJsonStrings(json: Json, onText: (text: string) => void): void {
  if (typeof json === 'string') onText(json);
  else if (json !== null && typeof json === 'object') {
    for (const value of Object.values(json))
      if (value !== undefined) visitJsonStrings(value, onText);
  }
}
