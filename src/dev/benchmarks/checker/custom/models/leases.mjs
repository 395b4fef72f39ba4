/** A lease with fencing tokens. It may expire at any time, and each grant has the next token. */
export const model = {
  name: 'own-leases',
  functions: ['grant', 'renew', 'revoke', 'holder'],
  initial: { owner: '', token: 0 },
  isNondeterministic: true,
  step(lease, { f, input }) {
    const expired = { ...lease, owner: '' };
    return (lease.owner === '' ? [lease] : [lease, expired]).map((state) => {
      if (f === 'holder') return { state, output: state };
      if (f === 'grant') {
        if (state.owner !== '') return { state, output: 0 };
        const token = state.token + 1;
        return { state: { owner: input.owner, token }, output: token };
      }
      const isHeld = state.owner === input.owner && state.token === input.token;
      return { state: isHeld && f === 'revoke' ? expired : state, output: isHeld };
    });
  },
};

export const sample = { ops: 3000 };

export function simulate({ clients, ttl = 20, random }) {
  const tokens = Array(clients).fill(0);
  let [owner, token, now, deadline] = ['', 0, 0, 0];
  return {
    next(client) {
      if (random() < 0.3) return { f: 'holder' };
      const name = `client${client}`;
      if (tokens[client] === 0) return { f: 'grant', value: { owner: name } };
      const f = random() < 0.5 ? 'renew' : 'revoke';
      return { f, value: { owner: name, token: tokens[client] } };
    },
    apply({ f, value }, client) {
      if (++now > deadline) owner = '';
      if (f === 'holder') return { owner, token };
      if (f === 'grant') {
        if (owner !== '') return 0;
        [owner, deadline] = [value.owner, now + ttl];
        tokens[client] = ++token;
        return token;
      }
      const isHeld = owner === value.owner && token === value.token;
      if (isHeld) deadline = f === 'renew' ? now + ttl : now;
      if (!isHeld || f === 'revoke') tokens[client] = 0;
      return isHeld;
    },
    spoil: ({ f }) => (f === 'grant' ? -1 : undefined),
  };
}
