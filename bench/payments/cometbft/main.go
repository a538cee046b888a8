// A CometBFT node with the ledger of ledger.go in the same process, as its own key-value store is.
package main

import (
	"os"

	dbm "github.com/cometbft/cometbft-db"
	"github.com/cometbft/cometbft/cmd/cometbft/commands"
	"github.com/cometbft/cometbft/config"
	"github.com/cometbft/cometbft/libs/cli"
	"github.com/cometbft/cometbft/libs/log"
	"github.com/cometbft/cometbft/node"
	"github.com/cometbft/cometbft/p2p"
	"github.com/cometbft/cometbft/privval"
	"github.com/cometbft/cometbft/proxy"
)

func newNode(settings *config.Config, logger log.Logger) (*node.Node, error) {
	key, err := p2p.LoadOrGenNodeKey(settings.NodeKeyFile())
	if err != nil {
		return nil, err
	}
	db, err := dbm.NewGoLevelDB("ledger", settings.DBDir())
	if err != nil {
		return nil, err
	}
	app, err := openLedger(db)
	if err != nil {
		return nil, err
	}
	return node.NewNode(
		settings,
		privval.LoadFilePV(settings.PrivValidatorKeyFile(), settings.PrivValidatorStateFile()),
		key,
		// Each ABCI connection gets its own lock, so that the mempool's signature checks do not delay consensus.
		proxy.NewConnSyncLocalClientCreator(app),
		node.DefaultGenesisDocProviderFunc(settings),
		config.DefaultDBProvider,
		node.DefaultMetricsProvider(settings.Instrumentation),
		logger,
	)
}

func main() {
	root := commands.RootCmd
	root.AddCommand(commands.TestnetFilesCmd, commands.ShowNodeIDCmd, commands.NewRunNodeCmd(newNode))
	if cli.PrepareBaseCmd(root, "CMT", ".").Execute() != nil {
		os.Exit(1)
	}
}
