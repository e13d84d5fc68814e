package main

import (
	"encoding/binary"
	"go/build"
	"go/constant"
	"go/importer"
	"go/token"
	"go/types"
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/internal/goruntime"
)

// The offsets and numbers that slim uses are those in the source of the installed Go. If this test
// fails after an update of Go, see the package comment.
func TestLayout(t *testing.T) {
	goruntime.SkipIfUnknown(t)
	native := build.Default
	t.Cleanup(func() { build.Default = native })
	build.Default.GOOS = "js"
	build.Default.GOARCH = "wasm"
	build.Default.CgoEnabled = false
	build.Default.ToolTags = slices.DeleteFunc(slices.Clone(native.ToolTags), func(tag string) bool {
		return strings.HasPrefix(tag, "goexperiment.regabi") // arguments in registers, which WebAssembly does not have
	})

	source := importer.ForCompiler(token.NewFileSet(), "source", nil)
	scope := func(path string) *types.Scope {
		p, err := source.Import(path)
		if err != nil {
			t.Fatal(err)
		}
		return p.Scope()
	}

	runtime, abi := scope("runtime"), scope("internal/abi")

	header := layoutOf(t, runtime, "pcHeader")
	function := layoutOf(t, runtime, "_func")
	module := layoutOf(t, runtime, "moduledata")
	number := func(name string) int64 {
		c, ok := abi.Lookup(name).(*types.Const)
		if !ok {
			t.Fatalf("internal/abi has no constant %s", name)
		}
		n, _ := constant.Int64Val(c.Val())
		return n
	}

	for name, test := range map[string]struct{ used, actual int64 }{
		"CurrentPCLnTabMagic":     {int64(binary.LittleEndian.Uint32([]byte(tableMagic))), number("CurrentPCLnTabMagic")},
		"size of pcHeader":        {headerSize, header["size"]},
		"pcHeader.nfunc":          {8, header["nfunc"]},
		"pcHeader.funcnameOffset": {8 + 8*3, header["funcnameOffset"]},
		"pcHeader.cuOffset":       {8 + 8*4, header["cuOffset"]},
		"pcHeader.filetabOffset":  {8 + 8*5, header["filetabOffset"]},
		"pcHeader.pctabOffset":    {8 + 8*6, header["pctabOffset"]},
		"pcHeader.pclnOffset":     {8 + 8*7, header["pclnOffset"]},
		"size of _func":           {funcSize, function["size"]},
		"_func.nameOff":           {nameOffset, function["nameOff"]},
		"_func.pcsp":              {pcspOffset, function["pcsp"]},
		"_func.pcfile":            {pcfileOffset, function["pcfile"]},
		"_func.pcln":              {pclnOffset, function["pcln"]},
		"_func.npcdata":           {npcdataOffset, function["npcdata"]},
		"_func.cuOffset":          {cuOffset, function["cuOffset"]},
		"_func.startLine":         {startLineOffset, function["startLine"]},
		"_func.nfuncdata":         {nfuncdataOffset, function["nfuncdata"]},
		"moduledata.funcnametab":  {moduleNames, module["funcnametab"]},
		"moduledata.gofunc":       {moduleGoFunc, module["gofunc"]},
		"moduledata.epclntab":     {moduleGoFunc + 8, module["epclntab"]},
		"size of inlinedCall":     {inlinedCallSize, layoutOf(t, runtime, "inlinedCall")["size"]},
		"size of findfuncbucket":  {bucketSize, layoutOf(t, runtime, "findfuncbucket")["size"]},
		"size of functab":         {indexEntrySize, layoutOf(t, runtime, "functab")["size"]},
		"FuncTabBucketSize":       {1 << 16 / bucketsPerFunction, number("FuncTabBucketSize")},
		"PCDATA_StackMapIndex":    {stackMapIndex, number("PCDATA_StackMapIndex")},
		"PCDATA_InlTreeIndex":     {inlTreeIndex, number("PCDATA_InlTreeIndex")},
		"FUNCDATA_InlTree":        {funcDataInlTree, number("FUNCDATA_InlTree")},
		"FUNCDATA_ArgInfo":        {funcDataArgInfo, number("FUNCDATA_ArgInfo")},
		"FUNCDATA_ArgLiveInfo":    {funcDataArgLiveInfo, number("FUNCDATA_ArgLiveInfo")},
		"TraceArgsEndSeq":         {traceArgsEndSeq, number("TraceArgsEndSeq")},
	} {
		if test.used != test.actual {
			t.Errorf("%s is %d in this version of Go, and slim uses %d", name, test.actual, test.used)
		}
	}
}

// layoutOf returns the offsets of a struct's fields in WebAssembly, and its size.
func layoutOf(t *testing.T, scope *types.Scope, name string) map[string]int64 {
	t.Helper()
	object := scope.Lookup(name)
	if object == nil {
		t.Fatalf("package runtime has no type %s", name)
	}

	s, ok := object.Type().Underlying().(*types.Struct)
	if !ok {
		t.Fatalf("runtime.%s is not a struct", name)
	}

	sizes := types.SizesFor("gc", "wasm")
	fields := make([]*types.Var, s.NumFields())
	for i := range fields {
		fields[i] = s.Field(i)
	}

	layout := map[string]int64{"size": sizes.Sizeof(s)}
	for i, offset := range sizes.Offsetsof(fields) {
		layout[fields[i].Name()] = offset
	}
	return layout
}
