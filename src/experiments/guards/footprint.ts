/** Tells the user which data Gong writes to a running cluster, and how to remove it. */
import { stat } from 'node:fs/promises';
import type { Footprint } from '../../contracts/footprint.ts';
import { escapeToOneLine } from '../../lib/one-line.ts';
import { shellQuote } from '../../lib/text.ts';
import type { FootprintRecord } from '../../results/manifest.ts';
import type { RunPaths } from '../../results/paths.ts';
import { BASIC_FOOTPRINT } from '../../targets/footprint.ts';
import { KEY_PREFIX_STEM } from '../../targets/key-prefix.ts';
import { describeRequestLimit } from '../../targets/request-meter.ts';
import { type ExperimentControl, sendNote, wrapped } from '../control.ts';
import type { SystemUnderTest } from '../../plan/system.ts';
import { describeTopology } from '../../plan/topology.ts';
import type { RunPlan } from '../../plan/run-plan.ts';

type System = Pick<
  SystemUnderTest,
  'target' | 'clusterKind' | 'keyPrefix' | 'storesNothing' | 'requestLimit'
>;

/** Each run draws its prefix when it starts. */
const ANY_KEY_PREFIX = `${KEY_PREFIX_STEM}<run id>-`;

/** Returns undefined if Gong starts the cluster, and discards it afterwards, or if it stores nothing. */
export function findFootprint(system: System): Footprint | undefined {
  const { target, clusterKind, storesNothing = false } = system;
  return clusterKind.startsNodes || storesNothing
    ? undefined
    : (target.footprint ?? BASIC_FOOTPRINT);
}

/** @param hasPrefix - false for a dry run or a series, whose runs have other prefixes */
export function recordFootprint(system: System, hasPrefix = true): FootprintRecord | undefined {
  const footprint = findFootprint(system);
  if (footprint === undefined) return undefined;
  const { target } = system;
  const keyPrefix = hasPrefix ? system.keyPrefix : undefined;
  const shown = keyPrefix ?? ANY_KEY_PREFIX;
  const isOpaque = target.footprint === undefined || target.hasCustomClients === true;
  return {
    keyPrefix: keyPrefix ?? KEY_PREFIX_STEM,
    description: isOpaque
      ? `${BASIC_FOOTPRINT.describe(shown)}, wherever the target file or driver stores them`
      : footprint.describe(shown),
    stays: footprint.stays,
    isRemovable: footprint.removeKeys !== undefined,
    ...(footprint.removeKeys && footprint.targetFile && { targetFile: footprint.targetFile }),
  };
}

/** Returns the lines `writes` and `limit` of a plan, or no line if Gong starts the cluster. */
export function describeWrites(system: System, hasPrefix: boolean): readonly string[] {
  const record = recordFootprint(system, hasPrefix);
  if (record === undefined) return [];
  const { description, stays, isRemovable } = record;
  const fate = !stays
    ? 'Gong deletes them at the end of the run'
    : isRemovable
      ? 'the keys stay until gong remove-keys removes them'
      : system.target.footprint?.targetFile !== undefined
        ? 'the keys stay, because the target file has no footprint.removeKeys'
        : 'the keys stay, and Gong can neither remove them nor check the quota and the other data of this store';
  const { requestLimit: limit } = system;
  return [
    `  writes    ${escapeToOneLine(description)}; ${fate}`,
    ...(limit
      ? [`  limit     ${describeRequestLimit(limit)} for the whole command (--request-limit)`]
      : []),
  ];
}

/** Adds the lines `writes` to the plan of a command that performs many runs. */
export function sendSeriesWrites(control: ExperimentControl, plans: readonly RunPlan[]): void {
  const lines = new Set(plans.flatMap(({ system }) => describeWrites(system, false)));
  for (const line of lines) sendNote(control, wrapped(`${line}\n`));
}

/** Returns a function that prints the summary of a topology, each only once. */
export function createTopologyPrinter(
  control: ExperimentControl,
): (summary: readonly string[]) => void {
  const printed = new Set<string>();
  return (summary) => {
    const text = describeTopology({ summary })
      .map((line) => `${line}\n`)
      .join('');
    if (text !== '' && !printed.has(text)) sendNote(control, wrapped(text));
    printed.add(text);
  };
}

/** False for a run that ended before its clients started. */
export async function hasOperations({ history }: RunPaths): Promise<boolean> {
  return ((await stat(history).catch(() => undefined))?.size ?? 0) > 0;
}

export function formatRemovalCommand(directory: string, targetFile: string | undefined): string {
  const flag = targetFile === undefined ? '' : ` --target ${shellQuote(targetFile)}`;
  return `npx gong remove-keys ${shellQuote(directory)}${flag}`;
}

/** Returns the sentence of a result about the keys of its runs, or undefined if none stay. */
export function describeRemainingKeys(
  records: readonly (FootprintRecord | undefined)[],
  directory: string,
): string | undefined {
  const staying = records.filter((one) => one !== undefined).filter(({ stays }) => stays);
  if (staying.length === 0) return undefined;
  const prefixes = new Set(
    staying.map(({ keyPrefix }) => (keyPrefix === KEY_PREFIX_STEM ? ANY_KEY_PREFIX : keyPrefix)),
  );
  const removal = staying.some(({ isRemovable }) => isRemovable)
    ? `to remove them: ${formatRemovalCommand(directory, staying.find((one) => one.targetFile)?.targetFile)}`
    : "remove them with the store's own tools";
  const keys = Array.from(prefixes, (prefix) => `${prefix}*`).join(', ');
  return escapeToOneLine(`${keys} stay in the store; ${removal}`);
}

/** Ends the output of a command whose runs are stored below the directory. */
export function sendRemainingKeys(
  control: ExperimentControl,
  plans: readonly RunPlan[],
  directory: string,
): void {
  const records = plans.map(({ system }) => recordFootprint(system, false));
  const sentence = describeRemainingKeys(records, directory);
  if (sentence !== undefined) sendNote(control, `keys: ${sentence}\n`);
}
