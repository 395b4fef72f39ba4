import type { JudgeVerdict } from '../../results/verdict.ts';

/** Combines the verdicts of a model and of the invariants beside it. The worse one gives the headline. */
export function combineVerdicts(
  ofModel: JudgeVerdict | undefined,
  ofInvariants: JudgeVerdict,
): JudgeVerdict {
  if (ofModel === undefined) return ofInvariants;
  const { valid, findings } = ofInvariants;
  const keys = { ...ofModel.keys, unknown: ofModel.keys.unknown || ofInvariants.keys.unknown };
  // The failures of the model stay, so that an excuse must cover them too.
  if (valid === false && findings !== undefined) return { ...ofModel, keys, valid, findings };
  if (ofModel.valid !== true) return { ...ofModel, keys };
  if (valid !== true || findings === undefined) return ofInvariants;
  const words = { ...findings.words, kept: 'LINEARIZABLE' };
  const subject = `${findings.subject}, and the model ${ofModel.model}`;
  return { ...ofModel, findings: { ...findings, words, subject } };
}
