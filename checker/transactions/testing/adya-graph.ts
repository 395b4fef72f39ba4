// Adya's direct serialization graph by brute force. It shares no code with the checker.
import type { SmallTransaction, StoredObjectType } from './small-history.ts';

type EdgeType = 'ww' | 'wr' | 'rw' | 'process' | 'realtime';

/** The cycles of the graph for one order of the versions. */
export interface OrderCycles {
  readonly names: ReadonlySet<string>;
  /** Whether the version of each transaction follows the versions of that key that it has read. */
  readonly followsReads: boolean;
}

/**
 * Enumerates all version orders and all simple cycles. The transactions must have committed, and
 * each may write a key only once.
 */
export function listCyclesByOrder(
  small: readonly SmallTransaction[],
  objects: StoredObjectType,
): readonly OrderCycles[] {
  const steps = small.flatMap((one, txn) => one.steps.map((step) => ({ txn, step })));
  const reads = steps.flatMap(({ txn, step: [f, key, seen] }) =>
    f === 'r' ? { txn, key, seen } : [],
  );
  const writes = steps.flatMap(({ txn, step: [f, key, value] }) =>
    f === 'r' ? [] : { txn, key, value },
  );
  let orders: (typeof writes)[] = [[]];
  for (const key of new Set(writes.map((write) => write.key))) {
    const lists = objects === 'lists' ? reads.filter((read) => read.key === key) : [];
    const ofKey = permute(writes.filter((write) => write.key === key)).filter((order) =>
      lists.every(({ seen }) => seen.every((value, i) => order[i]?.value === value)),
    );
    orders = orders.flatMap((order) => ofKey.map((more) => [...order, ...more]));
  }
  return orders.map((order) => {
    const edges = small.map(() => small.map(() => new Set<EdgeType>()));
    const add = (type: EdgeType, from = -1, to = -1) => from !== to && edges[from]?.[to]?.add(type);
    for (const [i, { key, txn }] of order.entries())
      if (order[i + 1]?.key === key) add('ww', txn, order[i + 1]?.txn);
    let followsReads = true;
    for (const { txn, key, seen } of reads) {
      const versions = order.filter((write) => write.key === key);
      const at = versions.findIndex(({ value }) => value === seen.at(-1));
      if (versions[at]?.txn === txn) continue;
      add('wr', versions[at]?.txn, txn);
      add('rw', txn, versions[at + 1]?.txn);
      followsReads &&= !versions.some((write, i) => write.txn === txn && i < at);
    }
    for (const [from, { process, complete }] of small.entries()) {
      const later = small.filter(({ invoke }) => invoke > complete);
      const next = later
        .toSorted((a, b) => a.invoke - b.invoke)
        .find((one) => one.process === process);
      for (const one of later) {
        const types = edges[from]?.[small.indexOf(one)];
        if (!types?.has('ww')) types?.add(one === next ? 'process' : 'realtime');
      }
    }
    // An order edge counts only where no dependency can replace it within the class of the cycle.
    const without = (dropped: (types: ReadonlySet<EdgeType>) => readonly EdgeType[]) =>
      edges.map((row) =>
        row.map((types) => [...types].filter((type) => !dropped(types).includes(type))),
      );
    const names = new Set([
      ...nameAllCycles(without(() => ['wr', 'rw'])),
      ...nameAllCycles(without((types) => (types.has('wr') ? ['process', 'realtime'] : []))),
    ]);
    return { names, followsReads };
  });
}

function nameAllCycles(edges: readonly EdgeType[][][]): ReadonlySet<string> {
  const names = new Set<string>();
  const extend = (root: number, path: readonly number[], types: readonly EdgeType[]): void => {
    for (const [to, parallel] of (edges[path.at(-1) ?? root] ?? []).entries()) {
      for (const type of parallel) {
        if (to === root) names.add(nameCycle([...types, type]));
        else if (to > root && !path.includes(to)) extend(root, [...path, to], [...types, type]);
      }
    }
  };
  for (const root of edges.keys()) extend(root, [], []);
  return names;
}

function nameCycle(types: readonly EdgeType[]): string {
  const order = (['realtime', 'process'] as const).find((type) => types.includes(type));
  const byCount = [types.includes('wr') ? 'G1c' : 'G0', 'G-single'];
  const name = [...types, types[0]].join().includes('rw,rw')
    ? 'G2-item'
    : (byCount[types.filter((type) => type === 'rw').length] ?? 'G-nonadjacent');
  return order === undefined ? name : `${name}-${order}`;
}

function permute<T>(items: readonly T[]): T[][] {
  if (items.length === 0) return [[]];
  return items.flatMap((item, i) => permute(items.toSpliced(i, 1)).map((rest) => [item, ...rest]));
}
