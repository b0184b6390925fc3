package kafka

// fullDisks returns the error message that names the nodes with full disks, or nil if there are none.
func (s *Server) fullDisks() *string {
	if message := s.node.FullDisks(); message != "" {
		return &message
	}
	return nil
}
