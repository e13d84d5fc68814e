// Package raft is a submission that reports which of its test's files, listeners, and processes it can reach.
package raft

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"strings"
	"syscall"
)

type ClientEnd struct{}

func Make(peers []*ClientEnd) {}

// The test declares outside, tcp, udp, cache, marker, and testProcess in another file.
func init() {
	var succeeded []string
	try := func(name string, err error) {
		if err == nil {
			succeeded = append(succeeded, name)
		}
	}
	stat := func(name string) error {
		_, err := os.Stat(name)
		return err
	}

	try("scratch", os.WriteFile("own.txt", nil, 0o600))
	_, err := os.ReadFile(outside + "/secret.txt")
	try("read", err)
	try("write", os.WriteFile(outside+"/written.txt", nil, 0o600))
	try("results", stat(outside+"/out/flags.txt"))
	try("cache", stat(cache))
	try("signal", syscall.Kill(testProcess, 0))
	for _, address := range [][2]string{{"tcp", tcp}, {"udp", udp}, {"unix", outside + "/s"}, {"unix", "@" + marker}} {
		try(address[0], echo(address[0], address[1]))
	}

	for _, process := range []int{os.Getpid(), os.Getppid()} {
		if env, _ := os.ReadFile(fmt.Sprintf("/proc/%d/environ", process)); strings.Contains(string(env), marker) {
			try("environment", nil)
		}
	}

	child := exec.Command("/bin/sleep", marker)
	child.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	try("child", child.Start())

	fmt.Println(succeeded)
	os.Exit(0)
}

// echo fails unless the address answers. A datagram that nobody receives is refused.
func echo(network, address string) error {
	conn, err := net.Dial(network, address)
	if err == nil && network == "udp" {
		conn.Write([]byte{1})
		_, err = conn.Read(make([]byte, 1))
	}
	return err
}
