package spec

import "github.com/castaway-kv/castaway/kv"

var CheckRequest = checkRequest

func (s *Store) EvalCompare(c kv.Compare) bool { return s.evalCompare(c) }
