import type { Target } from '../contracts/target.ts';
import type { RunFlags } from '../lib/options/values.ts';

/** Returns a warning for each `--set` that cannot reach the nodes, and that no client is known to apply. */
export function describeUnappliedSettings(
  { clientSettings }: Target,
  names: readonly string[],
  flags: RunFlags,
): readonly string[] {
  const option = (['endpoints', 'kubeconfig', 'compose', 'start'] as const).find(
    (one) => flags[one] !== undefined,
  );
  if (option === undefined) return [];
  const effect =
    clientSettings === undefined
      ? 'it has no effect unless the clients apply it (see clientSettings in docs/reference/target-file.md)'
      : 'runs that differ only in this setting test the same configuration';
  return names
    .filter((name) => clientSettings?.includes(name) !== true)
    .filter((name) => flags.start?.includes(`{set.${name}}`) !== true)
    .map((name) => `--set ${name} does not configure the servers of --${option}, so ${effect}`);
}
