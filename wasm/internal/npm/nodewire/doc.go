// Package nodewire encodes what passes between the single node in WebAssembly (wasm/node) and its callers: the npm
// package, whose src/encode.ts and src/decode.ts are the other implementation, and the Terminal page.
//
// A caller sends a [Call] under an ID of its choice, and gets a [Reply] under the same ID. A watch gets many: all
// but the last have a watch response. Cancel and Next refer to the ID of a watch, and have no reply of their own. The
// host carries the IDs, so that it can route messages between tabs without decoding them.
//
// A call begins with a byte for its kind. Requests have the encoding of [kv.AppendRequest], and everything else that of
// package [codec]. Both ends are built together and nothing is stored, so there is no version number. But tabs may run
// different releases: after a change, increase PROTOCOL_VERSION in wasm/npm/src/browser/protocol.ts.
package nodewire
