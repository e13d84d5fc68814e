//go:build linux

package main

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"testing/fstest"
	"time"
)

// needSandbox returns a sandbox that is ready to build.
func needSandbox(t *testing.T, private ...string) *sandbox {
	t.Helper()
	s, err := newSandbox(t.Context(), private...)
	if err != nil {
		t.Skip(err)
	}
	check(t, checkToolchain(t.Context(), s))
	return s
}

func check(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// writeFiles writes pairs of names and contents below dir.
func writeFiles(t *testing.T, dir string, pairs ...string) {
	t.Helper()
	files := fstest.MapFS{}
	for i := 0; i < len(pairs); i += 2 {
		files[pairs[i]] = &fstest.MapFile{Data: []byte(pairs[i+1])}
	}
	check(t, os.CopyFS(dir, files))
}

// listen returns the address of a new listener.
func listen(t *testing.T, network, address string) string {
	t.Helper()
	l, err := net.Listen(network, address)
	check(t, err)
	t.Cleanup(func() { _ = l.Close() })
	return l.Addr().String()
}

// echoUDP returns the address of a new server that echoes datagrams.
func echoUDP(t *testing.T) string {
	t.Helper()
	conn, err := net.ListenPacket("udp", "127.0.0.1:0")
	check(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	go func() {
		for data := []byte{0}; ; {
			_, from, err := conn.ReadFrom(data)
			if err != nil {
				return
			}
			_, _ = conn.WriteTo(data, from)
		}
	}()
	return conn.LocalAddr().String()
}

// findSleeper returns the ID of the process that testdata/probe has started with marker, or 0.
func findSleeper(marker string) int {
	names, _ := filepath.Glob("/proc/[0-9]*/cmdline") // the pattern is valid
	for _, name := range names {
		if text, _ := os.ReadFile(name); string(text) == "/bin/sleep\x00"+marker+"\x00" {
			id, _ := strconv.Atoi(filepath.Base(filepath.Dir(name)))
			return id
		}
	}
	return 0
}

// The environment is withheld even with -no-isolation.
func TestIsolatedProgram(t *testing.T) {
	s := needSandbox(t)
	for flag, want := range map[string]string{
		"-no-isolation=false": "[scratch child]",
		"-no-isolation=true":  "[scratch read write results cache signal tcp udp unix unix child]",
	} {
		outside := t.TempDir()
		marker := fmt.Sprintf("9999.%d", os.Getpid())
		t.Setenv("SECRET", marker)
		listen(t, "unix", outside+"/s")
		constants := fmt.Sprintf("package raft\nconst outside, tcp, udp, cache, marker, testProcess = %q, %q, %q, %q, %q, %d",
			outside, listen(t, "tcp", "127.0.0.1:0"), echoUDP(t), s.baseCache(), marker, os.Getpid())
		abstract, err := net.Listen("unix", "@"+marker)
		check(t, err, os.CopyFS(outside, os.DirFS("testdata")))
		writeFiles(t, outside, "secret.txt", "", "probe/go.mod", "module probe\ngo 1.27", "probe/test.go", constants)

		got := grade(t, outside+"/out", flag, outside+"/probe")["probe"]
		check(t, abstract.Close())
		if !strings.HasSuffix(got.Sentence, want) {
			t.Errorf("with %s, got %+v, want %s", flag, got, want)
		}

		if flag == "-no-isolation=true" {
			id := findSleeper(marker)
			if id == 0 {
				t.Fatal("the test can't see a process that was left behind")
			}
			check(t, syscall.Kill(id, syscall.SIGKILL))
		}
		for findSleeper(marker) != 0 {
			time.Sleep(10 * time.Millisecond)
		}
	}
}

// Each submission tries to get a word from another student's files into its report.
func TestIsolatedFiles(t *testing.T) {
	needSandbox(t)
	const (
		secret   = "Rosebud"
		goMod    = "module m\ngo 1.27\n"
		lab      = "package raft\ntype ClientEnd struct{}\nfunc Make([]*ClientEnd) {}\n"
		solution = "package raft\nimport \"sync\"\nvar mu sync.Mutex\nfunc init() { panic(\"" + secret + "\") }\n"
		// This program replaces the files that the grader reads afterward.
		linksPage = "package raft\nimport (\"os\"; \"syscall\")\nfunc init() {\n" +
			"os.WriteFile(\"../result.json\", []byte(`{\"Runs\":1}`), 0o600)\n%s; _ = syscall.Mkfifo; os.Exit(0) }"
	)
	dir := t.TempDir()
	writeFiles(t, dir,
		"other/go.mod", "module other\n", "other/solution.go", solution, "other/notes.h", secret+"\n",
		"link/go.mod", goMod, "link/raft.go", lab,
		"replace/go.mod", goMod+"require other v0.0.0\nreplace other => ../other\n",
		"replace/raft.go", lab, "replace/x.go", "package raft\nimport _ \"other\"",
		"include/go.mod", goMod, "include/raft.go", lab, "include/x.s", fmt.Sprintf("#include %q\n", dir+"/other/notes.h"),
		"page/go.mod", goMod, "page/raft.go", lab,
		"page/x.go", fmt.Sprintf(linksPage, fmt.Sprintf("os.Symlink(%q, `../page.html`)", dir+"/other/notes.h")),
		"pipe/go.mod", goMod, "pipe/raft.go", lab,
		"pipe/x.go", fmt.Sprintf(linksPage, "syscall.Mkfifo(`../page.html`, 0o600)"),
		"inside/go.mod", goMod, "inside/raft.go", lab, "inside/own.txt", solution,
		"package/go.mod", goMod)
	check(t, os.Symlink("../other/solution.go", dir+"/link/x.go"), os.Symlink("own.txt", dir+"/inside/x.go"),
		os.Symlink("../other/notes.h", dir+"/package/x.go"))

	isLeaked := func(args ...string) bool {
		out := t.TempDir()
		grade(t, out, args...)
		return strings.Contains(fmt.Sprint(readTree(t, out)), secret)
	}
	for _, name := range []string{"link", "replace", "include", "page", "package"} {
		args := []string{"-package", ".", filepath.Join(dir, name)}
		if isLeaked(args...) {
			t.Errorf("%s has read the other student's file", name)
		}
		if !isLeaked(append([]string{"-no-isolation"}, args...)...) {
			t.Errorf("%s reads nothing even with -no-isolation", name)
		}
	}

	if !isLeaked(dir + "/inside") {
		t.Error("a link within a submission isn't followed")
	}
	grade(t, t.TempDir(), dir+"/pipe") // it must return
}

// By default, the results are written into the clone, which the compiler has to read.
func TestPrivateFilesInClone(t *testing.T) {
	s := needSandbox(t, "testdata", "sandbox_test.go")
	here, err := os.Getwd()
	check(t, err)
	for name, isVisible := range map[string]bool{"main.go": true, "testdata/probe/raft.go": false, "sandbox_test.go": false} {
		text, _ := s.command(t.Context(), here, []string{}, s.mountClone(), "/bin/cat", name).Output()
		if (len(text) > 0) != isVisible {
			t.Errorf("the compiler can read %d bytes of %s", len(text), name)
		}
	}
}

// The sandbox has no network, so the modules that a submission requires must be fetched for it.
func TestRequiredModule(t *testing.T) {
	s := needSandbox(t)
	dir := t.TempDir()
	const module = "example.com/greeting"
	writeFiles(t, dir+"/proxy/"+module+"/@v", "v1.0.0.mod", "module "+module+"\n", "v1.0.0.info", `{"Version":"v1.0.0"}`,
		"v1.0.0.zip", string(packZip(t, module+"@v1.0.0/hello.go")))
	writeFiles(t, dir+"/ann", "go.mod", "module m\ngo 1.27\nrequire "+module+" v1.0.0\n",
		"raft.go", "package raft\nimport _ \""+module+"\"")
	t.Setenv("GOPROXY", "file://"+dir+"/proxy,file://"+s.goEnv["GOMODCACHE"]+"/cache/download")
	t.Setenv("GOSUMDB", "off")
	t.Setenv("GOMODCACHE", t.TempDir())
	t.Setenv("GOFLAGS", "-modcacherw")

	// The module's file contains only its name.
	if got := grade(t, t.TempDir(), "-package", ".", dir+"/ann")["ann"]; !strings.Contains(got.Sentence, "hello.go:1:1") {
		t.Errorf("got %+v, want an error in the downloaded file", got)
	}
}

func TestRefusalWithoutIsolation(t *testing.T) {
	broken := t.TempDir()
	check(t, os.WriteFile(broken+"/bwrap", []byte("#!/bin/sh\necho bwrap: No permissions; exit 1\n"), 0o700))
	for path, cause := range map[string]string{t.TempDir(): "not found", broken: "No permissions"} {
		t.Setenv("PATH", path)
		out := filepath.Join(t.TempDir(), "out")
		err := run(t.Context(), []string{"-out", out, "testdata/probe"}, io.Discard)
		if text := fmt.Sprint(err); !strings.Contains(text, cause) || !strings.Contains(text, "add -no-isolation") {
			t.Errorf("got the error %v, want %q and advice", err, cause)
		}
		if _, err := os.Stat(out); err == nil {
			t.Error("the output directory was created")
		}
	}
}
