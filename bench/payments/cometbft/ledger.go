// The job of ../rules.mjs as an ABCI application. Wherever there is a choice, it takes the cheaper way:
//
//   - A node verifies each signature once: in CheckTx, or in FinalizeBlock if its mempool has not seen the payment.
//   - Payments have a fixed binary layout, so there is no JSON to parse and no schema to check.
//   - A payment whose sender has used its id before is refused. Ids never expire, so nothing has to remove them.
//   - All reads come from memory. The writes of a block go to LevelDB in one synced batch.
//   - The application hash is a running hash of the accepted payments. There is no Merkle tree, and a caller gets no proof.
package main

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"strconv"
	"sync"

	dbm "github.com/cometbft/cometbft-db"
	abci "github.com/cometbft/cometbft/abci/types"
	"github.com/cometbft/cometbft/crypto/ed25519"
)

// A payment is: sender's key (32) ‖ id (16) ‖ recipient's key (32) ‖ amount (4, big-endian) ‖ signature of all that (64).
const (
	idAt         = 32
	toAt         = idAt + 16
	amountAt     = toAt + 32
	signatureAt  = amountAt + 4
	paymentBytes = signatureAt + ed25519.SignatureSize
)

// The first byte of a key in the database.
const (
	balancePrefix = "b"
	idPrefix      = "i"
	headKey       = "h"
)

const (
	codeInvalid  = 1
	codeReplayed = 2
)

const openingBalance = 1_000_000

type ledger struct {
	abci.BaseApplication
	db dbm.DB
	// The payments that CheckTx has verified and that no block has included yet.
	verified sync.Map

	// Guards the fields below, which the ABCI connections share.
	lock     sync.Mutex
	balances map[string]int64
	usedIDs  map[string]bool
	height   int64
	hash     []byte
	writes   map[string][]byte
}

func openLedger(db dbm.DB) (*ledger, error) {
	app := &ledger{db: db, balances: map[string]int64{}, usedIDs: map[string]bool{}, writes: map[string][]byte{}}
	entries, err := db.Iterator(nil, nil)
	if err != nil {
		return nil, err
	}
	defer entries.Close()
	for ; entries.Valid(); entries.Next() {
		switch key, value := string(entries.Key()), entries.Value(); key[:1] {
		case balancePrefix:
			app.balances[key[1:]] = int64(binary.BigEndian.Uint64(value))
		case idPrefix:
			app.usedIDs[key[1:]] = true
		case headKey:
			app.height, app.hash = int64(binary.BigEndian.Uint64(value)), value[8:]
		}
	}
	return app, entries.Error()
}

func isValid(tx []byte) bool {
	return len(tx) == paymentBytes &&
		binary.BigEndian.Uint32(tx[amountAt:]) > 0 &&
		ed25519.PubKey(tx[:idAt]).VerifySignature(tx[:signatureAt], tx[signatureAt:])
}

func (app *ledger) Info(context.Context, *abci.RequestInfo) (*abci.ResponseInfo, error) {
	app.lock.Lock()
	defer app.lock.Unlock()
	return &abci.ResponseInfo{LastBlockHeight: app.height, LastBlockAppHash: app.hash}, nil
}

func (app *ledger) CheckTx(_ context.Context, request *abci.RequestCheckTx) (*abci.ResponseCheckTx, error) {
	if !isValid(request.Tx) {
		return &abci.ResponseCheckTx{Code: codeInvalid}, nil
	}
	app.verified.Store(string(request.Tx), true)
	return &abci.ResponseCheckTx{}, nil
}

func (app *ledger) FinalizeBlock(_ context.Context, block *abci.RequestFinalizeBlock) (*abci.ResponseFinalizeBlock, error) {
	app.lock.Lock()
	defer app.lock.Unlock()
	results := make([]*abci.ExecTxResult, len(block.Txs))
	for i, tx := range block.Txs {
		results[i] = app.pay(tx)
	}
	app.height = block.Height
	app.writes[headKey] = append(binary.BigEndian.AppendUint64(nil, uint64(app.height)), app.hash...)
	return &abci.ResponseFinalizeBlock{TxResults: results, AppHash: app.hash}, nil
}

func (app *ledger) pay(tx []byte) *abci.ExecTxResult {
	if _, isVerified := app.verified.LoadAndDelete(string(tx)); !isVerified && !isValid(tx) {
		return &abci.ExecTxResult{Code: codeInvalid}
	}
	id := string(tx[:toAt])
	if app.usedIDs[id] {
		return &abci.ExecTxResult{Code: codeReplayed}
	}
	app.usedIDs[id] = true
	app.writes[idPrefix+id] = []byte{}
	from, to, amount := tx[:idAt], tx[toAt:amountAt], int64(binary.BigEndian.Uint32(tx[amountAt:]))
	left := app.add(string(from), -amount)
	app.add(string(to), amount)
	hash := sha256.New()
	hash.Write(app.hash)
	hash.Write(tx[:signatureAt])
	app.hash = hash.Sum(nil)
	event := abci.Event{Type: "payments", Attributes: []abci.EventAttribute{
		{Key: "from", Value: hex.EncodeToString(from)},
		{Key: "to", Value: hex.EncodeToString(to)},
		{Key: "amount", Value: strconv.FormatInt(amount, 10)},
	}}
	return &abci.ExecTxResult{Data: strconv.AppendInt(nil, left, 10), Events: []abci.Event{event}}
}

func (app *ledger) add(account string, amount int64) int64 {
	balance, isKnown := app.balances[account]
	if !isKnown {
		balance = openingBalance
	}
	balance += amount
	app.balances[account] = balance
	app.writes[balancePrefix+account] = binary.BigEndian.AppendUint64(nil, uint64(balance))
	return balance
}

func (app *ledger) Commit(context.Context, *abci.RequestCommit) (*abci.ResponseCommit, error) {
	app.lock.Lock()
	defer app.lock.Unlock()
	batch := app.db.NewBatch()
	defer batch.Close()
	for key, value := range app.writes {
		if err := batch.Set([]byte(key), value); err != nil {
			return nil, err
		}
	}
	clear(app.writes)
	return &abci.ResponseCommit{}, batch.WriteSync()
}

// Query answers with all balances as a JSON object, by the account's key in hexadecimal.
func (app *ledger) Query(context.Context, *abci.RequestQuery) (*abci.ResponseQuery, error) {
	app.lock.Lock()
	defer app.lock.Unlock()
	balances := make(map[string]int64, len(app.balances))
	for account, balance := range app.balances {
		balances[hex.EncodeToString([]byte(account))] = balance
	}
	value, err := json.Marshal(balances)
	return &abci.ResponseQuery{Value: value}, err
}
