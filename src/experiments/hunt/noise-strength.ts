import type { FaultRecord } from '../../contracts/fault-record.ts';
import { SECOND } from '../../lib/duration.ts';
import type { Trial } from './trial.ts';

/** The bounds of `ScenarioContext.noiseMax`. A hunt starts with the upper one. */
export const NOISE_PROBABILITY = { min: 0.002, max: 0.1 } as const;
/** Under noise, a store must complete this rate, or this share of a lower load. */
const NEEDED_SERVICE = { perSecond: 10, share: 0.1 };
/** A store that serves this multiple of the needed rate can take more noise. */
const AMPLE_SERVICE = 4;

/**
 * Returns `ScenarioContext.noiseMax` after a trial. A store that serves too little leaves nothing to
 * check, but a busy machine may have been the cause, so the limit also rises again.
 */
export function adaptNoise(
  noiseMax: number | undefined,
  { options, faults }: Pick<Trial, 'options' | 'faults'>,
  records: readonly FaultRecord[],
): number | undefined {
  const offered = Number.parseFloat(options.rate ?? 'Infinity');
  const neededPerSecond = Math.min(NEEDED_SERVICE.perSecond, NEEDED_SERVICE.share * offered);
  const periods = records.flatMap((one) => {
    const { probability } = faults[one.fault] ?? {};
    if (one.outcome !== 'injected' || probability === undefined) return [];
    const needed = (neededPerSecond * (one.healedNs - one.startedNs)) / SECOND;
    return { probability, service: one.victimOperations.ok / needed };
  });
  const halves = periods.filter(({ service }) => service < 1).map((one) => one.probability / 2);
  if (halves.length > 0)
    return Math.max(NOISE_PROBABILITY.min, Math.min(noiseMax ?? Infinity, ...halves));
  const isAmple = periods.length > 0 && periods.every(({ service }) => service >= AMPLE_SERVICE);
  return isAmple ? noiseMax && Math.min(NOISE_PROBABILITY.max, 2 * noiseMax) : noiseMax;
}
