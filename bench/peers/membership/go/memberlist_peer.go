package main

import (
	"io"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"
)

// Number of recent events that a node keeps for repair. This is the default of Serf's EventBuffer.
const eventsKept = 512

// A node of memberlist, which gossips what its user hands it but knows no user events: they are sent on by those that
// had not seen them, over its own queue, as its documentation proposes and Serf does. Also as in Serf, each push-pull
// carries the recent events, which repairs what gossip missed.
type node struct {
	list   *memberlist.Memberlist
	queue  *memberlist.TransmitLimitedQueue
	mutex  sync.Mutex
	seen   map[string]bool
	recent []string
}

type broadcast string

func (b broadcast) Invalidates(memberlist.Broadcast) bool { return false }
func (b broadcast) Message() []byte                       { return []byte(b) }
func (b broadcast) Finished()                             {}

func (n *node) first(payload string) bool {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	if n.seen[payload] {
		return false
	}
	n.seen[payload] = true
	n.recent = append(n.recent, payload)
	if len(n.recent) > eventsKept {
		n.recent = n.recent[1:]
	}
	return true
}

func (n *node) NodeMeta(int) []byte { return nil }
func (n *node) NotifyMsg(message []byte) {
	if payload := string(message); n.first(payload) {
		report("event", payload)
		n.queue.QueueBroadcast(broadcast(payload))
	}
}
func (n *node) GetBroadcasts(overhead, limit int) [][]byte {
	return n.queue.GetBroadcasts(overhead, limit)
}

// LocalState returns the recent events, a line each. An event contains no line break, since it arrives as a command.
func (n *node) LocalState(bool) []byte {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	return []byte(strings.Join(n.recent, "\n"))
}

// MergeRemoteState delivers the events that this node missed. Like Serf, it does not gossip them again.
func (n *node) MergeRemoteState(state []byte, _ bool) {
	for _, payload := range strings.Split(string(state), "\n") {
		if payload != "" && n.first(payload) {
			report("event", payload)
		}
	}
}

func (n *node) NotifyJoin(of *memberlist.Node)   { report("joined", of.Name) }
func (n *node) NotifyUpdate(of *memberlist.Node) {}

// Of one that left as well: this version does not tell which it was.
func (n *node) NotifyLeave(of *memberlist.Node) { report("failed", of.Name) }

func main() {
	name, address, port := place()
	config := memberlist.DefaultLANConfig()
	config.Name = name
	config.BindAddr = address
	config.BindPort = port
	config.GossipInterval = gossipInterval(config.GossipInterval)
	config.LogOutput = io.Discard

	self := &node{seen: map[string]bool{}}
	self.queue = &memberlist.TransmitLimitedQueue{
		NumNodes:       func() int { return self.list.NumMembers() },
		RetransmitMult: config.RetransmitMult,
	}
	config.Delegate = self
	config.Events = self
	// The queue is asked for broadcasts as soon as there is somebody to gossip to, which is after this.
	list, err := memberlist.Create(config)
	if err != nil {
		fail(err)
	}
	self.list = list
	report("ready", "")
	obey(map[string]func(string) error{
		"join": func(seed string) error {
			_, err := list.Join([]string{seed})
			return err
		},
		"event": func(payload string) error {
			self.first(payload)
			self.queue.QueueBroadcast(broadcast(payload))
			return nil
		},
		"leave": func(string) error {
			err := list.Leave(5 * time.Second)
			report("gone", "")
			return err
		},
	})
}
