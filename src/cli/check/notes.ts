import type { Exhaustion } from '../../analysis/judge/allowance.ts';
import { usageError } from '../../lib/failure-message.ts';
import type { JudgeVerdict } from '../../results/verdict.ts';

const STOPPED: Readonly<Record<Exhaustion, readonly [why: string, fix: string]>> = {
  interrupted: ['the check was interrupted', 'let it run longer'],
  time: ['the time of --budget ended', 'pass more time, such as --budget 10m,2GiB'],
  memory: [
    'the memory of --budget does not hold it',
    'pass more memory, such as --budget 60s,8GiB',
  ],
};

export function readInPart(file: string, reason: Exhaustion): string {
  const [why, fix] = STOPPED[reason];
  return `GONG-E111  ${file} was not read to its end\n  why   ${why}\n  fix   ${fix}\n`;
}

export function provedNothing(
  file: string,
  { operations, failed }: Pick<JudgeVerdict, 'operations' | 'failed'>,
): string {
  return (
    `GONG-E107  ${file} proves nothing\n` +
    `  why   none of its ${operations + failed} operations succeeded\n` +
    '  fix   pass a history in which clients got answers\n'
  );
}

export function noTotal(): Error {
  return usageError({
    code: 'GONG-E392',
    what: '--total does not apply to --isolation',
    why: 'the total is the initial state of a bank, which a model checks for linearizability',
    fix: 'leave --total out',
  });
}

export function nilDecides(file: string): string {
  return (
    `GONG-E414  ${file} breaks strict serializability only by its reads of nil\n` +
    '  why   as for Elle, nil means that the key was absent; for Knossos it means that the result is unknown\n' +
    '  fix   if the history was recorded for Knossos, pass --nil unknown\n'
  );
}

export function nothingToExpect(file: string): Error {
  return usageError({
    code: 'GONG-E184',
    what: `--expect does not go with ${file}`,
    why: 'known failures are those of a target and a workload, which a run directory names and a file does not',
    fix: 'name the run directory, or leave --expect out',
  });
}
