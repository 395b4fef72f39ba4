import type { JudgeVerdict } from '../../../results/verdict.ts';

/** Removes durations from a verdict, so that two verdicts on the same history are equal. */
export function stripDurations(verdict: JudgeVerdict): JudgeVerdict {
  return { ...verdict, elapsedNs: 0, readNs: 0, decideNs: 0, evidenceNs: 0, verifyNs: 0 };
}
