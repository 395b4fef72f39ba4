/** Logs. A poll returns up to ten messages of one key. `jepsen=1` writes lists of steps. */
export function simulate({ keys = 4, jepsen = 0, clients, random, below }) {
  const logs = Array.from({ length: keys }, () => []);
  const positions = Array(clients).fill(0);
  const assigned = new Set();
  let n = 0;
  const assign = (log) => ({ f: 'assign', value: [log] });
  const poll = (log, from, most = 10) => ({
    f: 'poll',
    log,
    from,
    most,
    value: jepsen ? [['poll']] : { [`k${log}`]: from },
  });
  return {
    next(client) {
      if (jepsen && !assigned.has(client)) return (assigned.add(client), assign(client % keys));
      if (random() < 0.5) return poll(client % keys, positions[client]);
      const [log, message] = [below(keys), ++n];
      return jepsen
        ? { f: 'send', log, message, value: [['send', log, message]] }
        : { f: 'send', log, message, key: `k${log}`, value: message };
    },
    apply({ f, value, log, message, from, most }, client) {
      if (f === 'assign') return value;
      if (f === 'send') {
        const offset = logs[log].push(message) - 1;
        return jepsen ? [['send', log, [offset, message]]] : offset;
      }
      const records = logs[log].slice(from, from + most).map((each, i) => [from + i, each]);
      positions[client] = from + records.length;
      return jepsen ? [['poll', { [log]: records }]] : { [`k${log}`]: records };
    },
    *finalCalls() {
      for (let log = keys - 1; log >= 0; log--) {
        if (jepsen) yield assign(log);
        for (let from = 0; from < logs[log].length; from += 100) yield poll(log, from, 100);
        yield poll(log, logs[log].length);
      }
    },
  };
}
