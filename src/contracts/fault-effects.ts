/**
 * The effects that a fault can declare. Code outside `nemesis/` decides by them, and never by the
 * name of a fault. Runs store these names, and targets and `--expect` files refer to them.
 */
export const FAULT_EFFECTS = [
  /** Ends the victims' processes without a shutdown. */
  'crashes-node',
  /** Crashes all nodes at the same time. */
  'crashes-cluster',
  'may-crash-node',
  /** A victim may get a new process, after a crash or a clean shutdown. */
  'may-restart-node',
  'may-pause-node',
  /** Hits one victim after the other, and not all when the fault starts. */
  'acts-in-turn',
  /** A correct node may log a fatal error. */
  'provokes-fatal-errors',
  /** Discards the page cache, which survives the crash of a process. */
  'may-lose-unsynced-data',
  /** A victim may forget even synced state, such as its term and vote. */
  'may-erase-state',
  /** Deletes all data of a victim, which must be restored before any other state is put at risk. */
  'deletes-data',
  /** Starts only when no node lags, and overlaps no other fault. */
  'needs-healthy-cluster',
  /** Cuts links for the whole duration of the fault. */
  'cuts-links',
  /** Links stay usable, so a leader survives if the election timeout is long enough. */
  'slows-links',
  'adds-latency',
  'resets-connections',
  /** Acts on the links of Gong's clients, which then connect through proxies. */
  'disturbs-clients',
  'steps-clocks',
  'changes-members',
  'moves-leader',
  'changes-version',
  /** Irreversibly deletes old versions, also those of data that Gong did not write. */
  'discards-history',
] as const;

export type FaultEffect = (typeof FAULT_EFFECTS)[number];

/** The effects that a custom fault may declare. The others need victims that Gong has chosen. */
export const CUSTOM_FAULT_EFFECTS = [
  'may-crash-node',
  'may-restart-node',
  'may-pause-node',
  'provokes-fatal-errors',
  'may-lose-unsynced-data',
  'may-erase-state',
  'changes-members',
  'moves-leader',
  'discards-history',
  'disturbs-clients',
] as const;

export type CustomFaultEffect = (typeof CUSTOM_FAULT_EFFECTS)[number];

const IMPLIED_EFFECTS: Partial<Record<FaultEffect, FaultEffect>> = {
  'crashes-node': 'may-crash-node',
  'may-crash-node': 'may-restart-node',
  'deletes-data': 'may-erase-state',
  'adds-latency': 'slows-links',
};

export function isFaultEffect(name: string): name is FaultEffect {
  return FAULT_EFFECTS.some((effect) => effect === name);
}

/** Returns the effects that a nemesis and its shape declare, and those that they imply. */
export function listEffects(
  nemesis: { readonly effects: readonly FaultEffect[] },
  shape?: { readonly shape: string; readonly effects?: readonly FaultEffect[] },
): readonly FaultEffect[] {
  const effects = new Set([...nemesis.effects, ...(shape?.effects ?? [])]);
  if (shape?.shape === 'all' && crashesVictimsAtOnce([...effects])) effects.add('crashes-cluster');
  // The loop also visits the effects that it adds.
  for (const effect of effects) effects.add(IMPLIED_EFFECTS[effect] ?? effect);
  return [...effects];
}

export function crashesVictimsAtOnce(effects: readonly FaultEffect[]): boolean {
  return effects.includes('crashes-node') && !effects.includes('acts-in-turn');
}
