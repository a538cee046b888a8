// A member of etcd, or its callers with etcd's own client.
//
//	etcd serve FLAGS...
//	etcd call ENDPOINTS    reads lines of "fill ACCOUNTS" or "load ACCOUNTS CALLERS MILLISECONDS", and answers each with JSON
package main

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"log"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	etcd "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/etcdmain"
)

// etcd takes at most 128 operations in a transaction.
const filledTogether = 125

func main() {
	if os.Args[1] == "serve" {
		etcdmain.Main(os.Args[1:])
		return
	}
	client, err := etcd.New(etcd.Config{Endpoints: strings.Split(os.Args[2], ","), DialTimeout: time.Minute})
	must(err)
	answers := json.NewEncoder(os.Stdout)
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		var verb string
		var accounts, callers, ms int
		fmt.Sscan(lines.Text(), &verb, &accounts, &callers, &ms)
		if verb == "fill" {
			must(answers.Encode(fill(client, accounts)))
		} else {
			must(answers.Encode(load(client, accounts, callers, time.Duration(ms)*time.Millisecond)))
		}
	}
}

// Opens the accounts, and returns how many there are then.
func fill(client *etcd.Client, accounts int) int64 {
	const callers = 16
	together(callers, func(caller int) {
		for first := caller * filledTogether; first < accounts; first += callers * filledTogether {
			var puts []etcd.Op
			for account := first; account < min(accounts, first+filledTogether); account++ {
				puts = append(puts, put(account, "1000"))
			}
			must(transact(client, puts...))
		}
	})
	found, err := client.Get(context.Background(), "account-", etcd.WithPrefix(), etcd.WithCountOnly())
	must(err)
	return found.Count
}

// Each caller puts two keys when its last transaction is over. Returns how long each took, in milliseconds.
func load(client *etcd.Client, accounts, callers int, duration time.Duration) []float64 {
	took := make([][]float64, callers)
	until := time.Now().Add(duration)
	// One transaction must not put a key twice.
	half := accounts / 2
	together(callers, func(caller int) {
		for began := time.Now(); began.Before(until); began = time.Now() {
			if transact(client, put(rand.IntN(half), "999"), put(half+rand.IntN(half), "1001")) == nil {
				took[caller] = append(took[caller], float64(time.Since(began).Microseconds())/1000)
			}
		}
	})
	return slices.Concat(took...)
}

func put(account int, balance string) etcd.Op {
	return etcd.OpPut(fmt.Sprint("account-", account), balance)
}

func transact(client *etcd.Client, puts ...etcd.Op) error {
	_, err := client.Txn(context.Background()).Then(puts...).Commit()
	return err
}

func together(callers int, call func(caller int)) {
	var all sync.WaitGroup
	for caller := range callers {
		all.Go(func() { call(caller) })
	}
	all.Wait()
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
