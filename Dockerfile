# An image with the castaway command and its playground. See docs/install.md.

FROM node:26-trixie AS build
COPY --from=golang:1.27-trixie /usr/local/go /usr/local/go
ENV PATH=/usr/local/go/bin:$PATH
WORKDIR /src
COPY . .
RUN CGO_ENABLED=0 GOBIN=/out make install

# examples/ci/job.yaml needs a shell.
FROM debian:trixie-slim
COPY --from=build /out/castaway /usr/local/bin/castaway
RUN install -d -o 65532 -g 65532 /data
USER 65532:65532
WORKDIR /data
ENTRYPOINT ["castaway"]
