// A Raft node for the workload lin-kv. With the argument `forgetful`, a restart loses its log.
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { createInterface } from 'node:readline';

const journal = `${process.env.GONG_DATA_DIR}/journal`;
const log = [{ term: 0 }];
const values = new Map();
/** A duplicated message can put a forwarded request into the log twice. */
const executed = new Set();
let [term, votedFor, role, leader, commitIndex, applied] = [0, null, 'follower', null, 0, 0];
let me, peers, votes, nextIndex, matchIndex, electionAt;

const send = (dest, body) => process.stdout.write(`${JSON.stringify({ src: me, dest, body })}\n`);
const persist = (change) =>
  appendFileSync(journal, `\n${JSON.stringify({ term, votedFor, ...change })}`);
const postponeElection = () => (electionAt = Date.now() + 300 + 300 * Math.random());
const lastIndex = () => log.length - 1;

function recover() {
  for (const line of existsSync(journal) ? readFileSync(journal, 'utf8').split('\n') : []) {
    if (!line.endsWith(',"end":true}') && !/^\{"term":\d+,"votedFor":[^,]*\}$/.test(line)) continue;
    const { at, entries, ...state } = JSON.parse(line);
    ({ term, votedFor } = state);
    if (entries && process.argv[2] !== 'forgetful') log.splice(at, Infinity, ...entries);
  }
}

function store(at, entries) {
  log.splice(at, Infinity, ...entries);
  persist({ at, entries, end: true });
}

function execute({ type, key, value, from, to }) {
  if (type !== 'write' && !values.has(key)) return { type: 'error', code: 20 };
  if (type === 'read') return { type: 'read_ok', value: values.get(key) };
  if (type === 'cas' && values.get(key) !== from) return { type: 'error', code: 22 };
  values.set(key, value ?? to);
  return { type: `${type}_ok` };
}

function commit(index) {
  for (commitIndex = Math.max(commitIndex, index); applied < Math.min(commitIndex, lastIndex());) {
    const { client, request, term: entryTerm } = log[++applied];
    const name = `${client} ${request?.msg_id}`;
    const response = request && !executed.has(name) && execute(request);
    executed.add(name);
    if (response && role === 'leader' && entryTerm === term)
      send(client, { ...response, in_reply_to: request.msg_id });
  }
}

function replicate(peer) {
  const previous = Math.min(nextIndex[peer], log.length) - 1;
  const entries = log.slice(previous + 1, previous + 500);
  nextIndex[peer] = previous + 1 + entries.length;
  send(peer, {
    type: 'append',
    term,
    previous,
    previousTerm: log[previous].term,
    entries,
    commitIndex,
  });
}

function propose(entry) {
  store(log.length, [{ term, ...entry }]);
  peers.forEach(replicate);
}

const handlers = {
  init(src, { node_id, node_ids, msg_id }) {
    [me, peers] = [node_id, node_ids.filter((id) => id !== node_id)];
    recover();
    postponeElection();
    setInterval(tick, 50);
    send(src, { type: 'init_ok', in_reply_to: msg_id, functions: ['status'], protocol: 'raft' });
  },
  status: (src, { msg_id }) => send(src, { type: 'status_ok', in_reply_to: msg_id, role, term }),
  vote(src, body) {
    const isCurrent = (body.lastTerm - log.at(-1).term || body.lastIndex - lastIndex()) >= 0;
    if (body.term < term || !isCurrent || (votedFor ?? src) !== src) return;
    votedFor = src;
    persist();
    postponeElection();
    send(src, { type: 'voted', term });
  },
  voted(src, body) {
    if (role !== 'candidate' || body.term < term || 2 * votes.add(src).size <= peers.length + 1)
      return;
    [role, leader] = ['leader', me];
    nextIndex = Object.fromEntries(peers.map((peer) => [peer, log.length]));
    matchIndex = Object.fromEntries(peers.map((peer) => [peer, 0]));
    propose({});
  },
  append(src, { previous, previousTerm, entries, ...body }) {
    if (body.term < term) return send(src, { type: 'appended', term });
    [role, leader] = ['follower', src];
    postponeElection();
    if (log[previous]?.term !== previousTerm)
      return send(src, { type: 'appended', term, retryFrom: applied + 1 });
    const first = entries.findIndex((entry, i) => log[previous + 1 + i]?.term !== entry.term);
    if (first >= 0) store(previous + 1 + first, entries.slice(first));
    const match = previous + entries.length;
    commit(Math.min(body.commitIndex, match));
    return send(src, { type: 'appended', term, match });
  },
  appended(src, { match, retryFrom, ...body }) {
    if (role !== 'leader' || body.term < term) return;
    if (retryFrom !== undefined) nextIndex[src] = retryFrom;
    matchIndex[src] = Math.max(matchIndex[src], match ?? 0);
    const stored = [lastIndex(), ...Object.values(matchIndex)].toSorted((a, b) => b - a);
    const index = stored[Math.floor(stored.length / 2)];
    if (log[index]?.term === term) commit(index);
  },
};

function tick() {
  if (role === 'leader') peers.forEach(replicate);
  if (role === 'leader' || Date.now() < electionAt) return;
  [term, votedFor, role, leader, votes] = [term + 1, me, 'candidate', null, new Set([me])];
  persist();
  postponeElection();
  for (const peer of peers)
    send(peer, { type: 'vote', term, lastIndex: lastIndex(), lastTerm: log.at(-1).term });
}

for await (const line of createInterface({ input: process.stdin })) {
  const { src, body } = JSON.parse(line);
  if (body.term > term) {
    [term, votedFor, role, leader] = [body.term, null, 'follower', null];
    persist();
  }
  const { client = src } = body;
  if (body.type in handlers) handlers[body.type](src, body);
  else if (role === 'leader') propose({ client, request: body });
  else if (leader !== null && client === src) send(leader, { ...body, client });
  // Another copy of a forwarded request may still take effect.
  else send(client, { type: 'error', code: client === src ? 11 : 13, in_reply_to: body.msg_id });
}
process.exit();
