# Dockerfile
FROM node:26-slim
WORKDIR /app
COPY package*.json pipit-*.tgz ./
RUN npm ci --omit=dev
COPY *.ts ./
USER node
CMD ["node", "server.ts"]
