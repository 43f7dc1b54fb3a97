// Adds, removes and processes jobs with BullMQ, and prints the rates as JSON. tests/bench/job_queue starts it.
const { Queue, Worker } = require('bullmq');

const [port, prefix, count, atOnce] = process.argv.slice(2);
const options = { connection: { host: '127.0.0.1', port: Number(port), maxRetriesPerRequest: null }, prefix };
const numbers = [...Array(Number(count)).keys()];

// Calls `step` for each item, with several calls under way.
async function forAll(items, step) {
  const left = items.values();
  await Promise.all(Array.from({ length: Number(atOnce) }, async () => {
    for (const item of left) await step(item);
  }));
}

async function rateOf(work) {
  const begun = performance.now();
  await work();
  return numbers.length * 1000 / (performance.now() - begun);
}

async function processAll(queue) {
  const worker = new Worker(queue.name, async () => {}, { ...options, concurrency: Number(atOnce) });
  let completed = 0;
  const rate = await rateOf(() => new Promise((resolve, reject) => {
    worker.on('completed', () => ++completed === numbers.length && resolve()).on('error', reject);
  }));
  await worker.close();
  return rate;
}

async function main() {
  const queue = new Queue(`jobs${process.pid}`, options);
  await queue.waitUntilReady();
  const ids = [];
  const addAll = () => forAll(numbers, async (n) => ids.push((await queue.add('job', { n })).id));
  const add = await rateOf(addAll);
  const remove = await rateOf(() => forAll(ids, (id) => queue.remove(id)));
  if (await queue.count() !== 0) throw new Error('some jobs were not removed');
  await addAll();
  const rates = { add, remove, process: await processAll(queue) };
  if (await queue.getCompletedCount() !== numbers.length) throw new Error('some jobs were not completed');
  await queue.close();
  console.log(JSON.stringify(rates));
}

main();
