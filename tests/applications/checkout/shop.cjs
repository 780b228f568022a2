const { randomUUID } = require("crypto");
const http = require("http");

function post(url, body) {
  return new Promise((resolve, reject) => {
    const request = http.request(url, { method: "POST", timeout: 2000, agent: false }, (reply) => {
      reply.resume();
      if (reply.statusCode < 300) resolve();
      else reject(new Error(`status ${reply.statusCode}`));
    });
    request.on("timeout", () => request.destroy(new Error("timeout")));
    request.on("error", reject).end(JSON.stringify(body));
  });
}

async function checkout(request, reply) {
  if (request.method === "GET") return reply.end("{}");
  const order = randomUUID();
  // The bug: it retries without an idempotency key.
  const charge = { order, cents: 1999, key: process.env.FIXED && order };
  for (let attempt = 1; attempt <= 3; attempt++) {
    try {
      await post("http://payments:8000/charges", charge);
      return reply.end(JSON.stringify({ order }));
    } catch (error) {
      console.warn(`charge failed (attempt ${attempt}): ${error.message}`);
      await new Promise((wake) => setTimeout(wake, 200 * attempt));
    }
  }
  reply.writeHead(502).end("{}");
}

http.createServer(checkout).listen(8000);
