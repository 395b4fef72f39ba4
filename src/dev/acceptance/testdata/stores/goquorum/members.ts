/** Changes the voters of the store. Any node accepts these requests. */
import { defineNemesis } from 'gong';
import { HttpClient, type TargetDefinition } from 'gong/target';

const TIMEOUT_NS = 2e9;

async function listVoters(url: string): Promise<readonly string[]> {
  await using http = new HttpClient(url);
  const { body } = await http.request({ method: 'GET', path: '/members' }, TIMEOUT_NS);
  return JSON.parse(body).voters;
}

/** Returns true if the change is complete. Status 409 is a refusal, and 503 an unknown outcome. */
async function changeVoters(url: string, voters: readonly string[]): Promise<boolean> {
  await using http = new HttpClient(url);
  const request = {
    method: 'POST',
    path: '/change-members',
    body: JSON.stringify(voters),
  } as const;
  return (await http.request(request, TIMEOUT_NS)).status === 200;
}

export const faults: NonNullable<TargetDefinition['faults']> = {
  // A learner takes the place of a voter. Without a learner, the same voters start a new epoch.
  'replace-voter': defineNemesis({
    async inject({ nodes, random }) {
      const { url } = random.pick(nodes);
      const voters = await listVoters(url);
      const learners = nodes.map(({ id }) => id).filter((id) => !voters.includes(id));
      const candidates = [...random.shuffle(learners).slice(0, 1), ...random.shuffle(voters)];
      return changeVoters(url, candidates.slice(0, voters.length).toSorted());
    },
    evidence: (_, isComplete) => isComplete,
  }),
};
