package engine

// JournalEra returns how often the node's journal was disowned before this process began.
func (n *Node) JournalEra() uint64 { return n.journal.Mark().Era }
