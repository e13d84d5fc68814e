package record

// RoundTrip encodes and decodes operations.
func RoundTrip(ops []Op) []Op { return opCodec{}.Unpack(opCodec{}.Pack(ops)) }
