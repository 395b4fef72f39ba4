import { model as plain } from './revisions.mjs';

export { simulate } from './revisions.mjs';

/** The store of `revisions.mjs`, which declares that its revision never falls. */
export const model = {
  ...plain,
  counter: { of: (state) => state.revision, seenBy: ({ output }) => output.revision },
};
