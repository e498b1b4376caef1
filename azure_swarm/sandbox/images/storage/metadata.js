// Gives tokens for a machine's identity, as Azure's metadata service does at 169.254.169.254. Azurite reads issuer,
// audience and times, but checks no signature. The arguments are the address and port to listen on.
const http = require("http");
const [address, port] = process.argv.slice(2);
const DAY = 86400;

function encode(value) {
  return Buffer.from(JSON.stringify(value)).toString("base64url");
}

http
  .createServer((request, response) => {
    const url = new URL(request.url, "http://metadata");
    // Like Azure's, it answers nobody who forwards requests blindly.
    if (request.headers.metadata !== "true" || url.pathname !== "/metadata/identity/oauth2/token") {
      response.writeHead(400, { "Content-Type": "application/json" });
      response.end(JSON.stringify({ error: "invalid_request", error_description: "Required metadata header not specified" }));
      return;
    }
    const now = Math.floor(Date.now() / 1000);
    const resource = url.searchParams.get("resource");
    const claims = { aud: resource, iss: "https://sts.windows.net/sandbox/", iat: now - 60, nbf: now - 60, exp: now + DAY };
    const token = [encode({ alg: "RS256", typ: "JWT" }), encode(claims), "c2FuZGJveA"].join(".");
    const times = { expires_in: String(DAY), expires_on: String(now + DAY), not_before: String(now - 60) };
    response.writeHead(200, { "Content-Type": "application/json" });
    response.end(JSON.stringify({ access_token: token, token_type: "Bearer", resource, ...times }));
  })
  .listen(Number(port), address);
