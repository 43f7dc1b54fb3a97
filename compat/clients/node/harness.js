'use strict';
// Shared by the checks of all Node clients: TAP output, control of the nodes, and writes while a node is
// killed.
const assert = require('node:assert/strict');
const { execFileSync } = require('node:child_process');
const { setTimeout: delay } = require('node:timers/promises');

const PORTS = process.env.COMPAT_PORTS.split(' ').map(Number);
const PACKAGE = process.argv[2]; // a name in package.json
const PASSWORD = 'sesame';
const KILL_AT = 200; // writes
const WRITES_AFTER_KILL = 300;
const GIVE_UP_MS = 60000;
const CHECK_MS_MAX = 90000; // a check that takes longer fails

let checks = 0;
let failures = 0;

async function check(name, body, skip = '') {
  let verdict = 'ok';
  try {
    if (!skip) await soon(body());
  } catch (error) {
    verdict = 'not ok';
    ++failures;
    console.log(`# ${error.name}: ${error.message}`.replace(/\s+/g, ' ').slice(0, 600));
  }
  console.log(`${verdict} ${++checks} - ${name}${skip && ` # SKIP ${skip}`}`);
}

function soon(promise) {
  let timer;
  const late = new Promise((_, reject) => {
    timer = setTimeout(() => reject(new Error('timeout')), CHECK_MS_MAX);
  });
  return Promise.race([promise, late]).finally(() => clearTimeout(timer));
}

function finish() {
  console.log(`1..${checks}`);
  process.exit(failures === 0 ? 0 : 1);
}

const nodes = (...words) => execFileSync(process.env.COMPAT_CLUSTER, words.map(String), { stdio: 'inherit' });

/// The promise must be rejected with an error that contains these words.
const refused = (promise, words) => assert.rejects(promise, (error) => error.message.includes(words));

/// Waits until the condition, which may be asynchronous, is true.
async function eventually(condition, what) {
  for (const begin = Date.now(); !(await condition()); await delay(20)) {
    if (Date.now() - begin > 10000) throw new Error(`timeout: ${what}`);
  }
}

/// Writes increasing values to 40 keys, increments a counter, and reads, while `kill` kills a node. Then
/// compares the results with the data that `look(key)` returns. `write(key, value)`, `count(key)` and
/// `read(key)` reject on errors. The counter may exceed the acknowledged increments: a client that repeats
/// commands after a broken connection may increment it twice.
async function goOn(name, { write, count, read, look, kill }) {
  const acknowledged = new Map();
  const unknown = new Map();
  let counted = 0;
  let value = 0;
  let killedAt = 0;
  for (const begin = Date.now(); value < KILL_AT + WRITES_AFTER_KILL;) {
    if (Date.now() - begin > GIVE_UP_MS) throw new Error('makes no progress');
    if (value === KILL_AT && !killedAt) {
      killedAt = Date.now();
      kill();
    }
    const key = `${name}:${value % 40}`;
    try {
      await write(key, String(value));
      acknowledged.set(key, value);
      unknown.set(key, new Set());
      ++value;
      await count(`${name}:count`);
      ++counted;
      await read(key);
    } catch {
      unknown.getOrInsert(key, new Set()).add(value);
      await delay(10);
    }
  }
  for (const [key, last] of acknowledged) {
    const shown = Number(await look(key));
    assert.ok(shown === last || unknown.get(key).has(shown), `${key} is ${shown}, but ${last} was acknowledged`);
  }
  const total = Number(await look(`${name}:count`));
  assert.ok(total >= counted, `the counter is ${total}, but ${counted} increments were acknowledged`);
}

module.exports = { assert, check, finish, nodes, delay, refused, eventually, goOn, PACKAGE, PORTS, PASSWORD };
