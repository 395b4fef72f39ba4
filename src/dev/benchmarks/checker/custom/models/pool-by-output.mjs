import { model as listing } from './pool.mjs';

export { simulate } from './pool.mjs';

/** The pool, with a model that judges the response of a claim instead of listing all outcomes. */
export const model = {
  ...listing,
  seesOutput: true,
  step(jobs, call) {
    if (call.f === 'submit' || call.output === undefined || jobs.length === 0)
      return listing.step(jobs, call);
    const at = jobs.indexOf(call.output);
    return at < 0 ? [] : [{ state: jobs.toSpliced(at, 1) }];
  },
};
