'use strict';
// The other end of adapter.py, for Node.
const readline = require('node:readline');

async function serve(methods) {
  for await (const line of readline.createInterface({ input: process.stdin })) {
    const [method, ...args] = JSON.parse(line);
    try {
      console.log(JSON.stringify({ result: await methods[method](...args) }));
    } catch (error) {
      console.log(JSON.stringify({ error: error.message }));
    }
  }
  process.exit(0);
}

module.exports = { serve };
