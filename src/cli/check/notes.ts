import type { StopReason } from '../../analysis/judge/analysis-budget.ts';
import { plural } from '../../lib/text.ts';
import type { JudgeVerdict } from '../../results/verdict.ts';

const STOP_REASON_MESSAGES: Readonly<Record<StopReason, readonly [why: string, fix: string]>> = {
  interrupted: ['the check was interrupted', 'repeat the check without interrupting it'],
  time: [
    'the time limit of --budget was reached',
    'raise the time limit, for example --budget 10m,2GiB',
  ],
  memory: [
    'the history exceeds the memory limit of --budget',
    'raise the memory limit, for example --budget 60s,8GiB',
  ],
};

export function formatPartialReadError(file: string, reason: StopReason): string {
  const [why, fix] = STOP_REASON_MESSAGES[reason];
  return `GONG-E111  ${file} was not read completely\n  why   ${why}\n  fix   ${fix}\n`;
}

export function formatEmptyHistoryError(
  file: string,
  { operations, failed }: Pick<JudgeVerdict, 'operations' | 'failed'>,
): string {
  return (
    `GONG-E107  ${file} proves nothing\n  why   it has ${plural(operations + failed, 'operation')}, ` +
    'and none succeeded\n  fix   pass a history that contains successful operations\n'
  );
}

export function formatNilReadWarning(file: string): string {
  return (
    `GONG-E414  ${file} violates strict serializability only through reads of nil\n  why   ` +
    'Gong follows Elle, where nil means that the key was absent; in Knossos it means an ' +
    'unknown result\n  fix   if the history was recorded for Knossos, pass --nil unknown\n'
  );
}
