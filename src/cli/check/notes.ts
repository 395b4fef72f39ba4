import { usageError } from '../failure-message.ts';
import type { JudgeVerdict } from '../../rundir/verdict.ts';

/** What an interruption leaves: counts that look like those of the whole file, and are not. */
export function readInPart(file: string, { operations }: Pick<JudgeVerdict, 'operations'>): string {
  return (
    `GONG-E111  ${file} was not read to its end\n` +
    `  why   the interruption came after ${operations} operations\n` +
    '  fix   let it run longer: what is said holds for those operations alone\n'
  );
}

export function provedNothing(file: string, verdict: Pick<JudgeVerdict, 'operations'>): string {
  return (
    `GONG-E107  ${file} proves nothing\n` +
    `  why   none of its ${verdict.operations} operations completed\n` +
    '  fix   pass a history in which clients got answers\n'
  );
}

export function nilDecides(file: string): string {
  return (
    `GONG-E414  ${file} is not strictly serializable if its reads of nil count\n` +
    '  why   for Knossos nil means that the result is unknown, for Elle that the key was absent\n' +
    '  fix   pass --isolation strict-serializable for the meaning of Elle, or --nil unknown\n'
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
