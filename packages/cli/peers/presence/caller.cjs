// Calls each method of lots.proto with each request of a JSON list, and prints the reply or the status code.
const grpc = require("@grpc/grpc-js");
const { loadSync } = require("@grpc/proto-loader");

async function main(address, requests) {
  const { Lots } = grpc.loadPackageDefinition(loadSync("lots.proto"));
  const lots = new Lots(address, grpc.credentials.createInsecure());
  for (const method of ["Zod", "Codec"]) {
    for (const fields of JSON.parse(requests)) {
      console.log(
        await new Promise((resolve) =>
          lots[method](fields, (error, reply) => resolve(String(error?.code ?? reply.text))),
        ),
      );
    }
  }
  lots.close();
}

void main(process.argv[2], process.argv[3]);
