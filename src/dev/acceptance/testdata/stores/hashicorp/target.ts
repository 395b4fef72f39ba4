import { HttpClient, type TargetDefinition } from 'gong/target';
import { defineJsonStore } from '../json-store.ts';

/** The program `store` and the Dockerfile must be in the working directory. */
export const target: TargetDefinition = {
  ...defineJsonStore('./store'),
  name: 'hashicorp-raft',
  protocol: 'raft',
  needsLeader: () => true,
  container: { dockerfile: './Dockerfile', command: (request) => [JSON.stringify(request)] },
  async bootstrap([first]) {
    await using http = new HttpClient(first?.url ?? '');
    const { status, body } = await http.request({ method: 'POST', path: '/bootstrap' }, 5e9);
    if (status !== 200) throw new Error(body);
  },
};
