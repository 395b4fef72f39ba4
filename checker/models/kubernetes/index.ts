import type { Json } from '../../history/history.ts';
import { canonicalJson, listOf } from '../../history/json.ts';
import { type Model, REJECTED } from '../model.ts';
import { show } from '../register.ts';
import { describeCall } from '../wording.ts';
import { explain } from './breach.ts';
import { type Call, FUNCTIONS, isWrite, malformedCall, WORDS } from './calls.ts';
import { factsOf } from './facts.ts';
import { Ledger } from './ledger.ts';

/**
 * A namespace of objects, as Kubernetes keeps them in etcd. `WORDS` has the operations, and `RULES`
 * what they must keep.
 *
 * Clients cannot know the store's state: other namespaces use up revisions, leases run out, and a
 * write without an answer has an unknown revision. So the model's state is what has been said so far.
 * An operation is rejected when it contradicts an earlier one, or shows a change that none explains.
 * Every rejection is a real violation. One that only three answers together show may pass, unless a
 * watch covers their revisions. So may a create without an answer that took effect twice.
 *
 * States: the calls so far, as sorted texts.
 */
export const kubernetes: Model = {
  name: 'kubernetes',
  about: 'objects with revisions: lists, watches, guarded writes and leases',
  functions: FUNCTIONS,
  words: WORDS,
  initial: [],
  malformed: malformedCall,
  step(state, operation) {
    if (saysNothing(operation)) return state;
    if (ledgerOf(state).check(factsOf(operation)) !== undefined) return REJECTED;
    return [...textsOf(state), textOf(operation)].toSorted();
  },
  replay() {
    const ledger = new Ledger();
    return {
      apply(operation) {
        if (saysNothing(operation)) return true;
        const facts = factsOf(callOf(operation));
        if (ledger.check(facts) !== undefined) return false;
        ledger.add(facts);
        return true;
      },
      state: () => ledger.entries.map(({ call }) => textOf(call)).toSorted(),
    };
  },
  isReadOnly: saysNothing,
  effectKey: textOf,
  describe: (operation) =>
    describeCall(operation, `${operation.applied ? '' : 'refused: '}${show(operation.output)}`),
  reportState: (state) => ({ revision: revisionOf(state) }),
  describeState: (state) => `revision ${revisionOf(state)}`,
  explainRejection(state, operation) {
    const facts = factsOf(operation);
    const breach = ledgerOf(state).check(facts);
    if (breach === undefined) return 'it breaks no rule';
    return explain(breach, (who) => (who === facts ? 'it' : `an earlier ${who.call.f}`));
  },
};

/** A list or a watch with an answer does change the state, since later answers must agree with it. */
function saysNothing({ f, outcome }: Call): boolean {
  return f === 'grant' || (outcome === 'info' && !isWrite(f) && f !== 'revoke');
}

function callOf({ f, input, output, outcome, applied }: Call): Call {
  return { f, input, output, outcome, applied };
}

function textOf(call: Call): string {
  return canonicalJson(callOf(call));
}

function textsOf(state: Json): readonly string[] {
  return listOf(state) as readonly string[];
}

function ledgerOf(state: Json): Ledger {
  const ledger = new Ledger();
  for (const text of textsOf(state)) ledger.add(factsOf(JSON.parse(text) as Call));
  return ledger;
}

function revisionOf(state: Json): number {
  return ledgerOf(state).entries.reduce((most, { revision = 0 }) => Math.max(most, revision), 0);
}
