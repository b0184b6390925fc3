package kafka

// fullDisks returns the error message that names the nodes with full disks, or nil if there are none.
func (s *Server) fullDisks() *string {
	if n, ok := s.node.(interface{ FullDisks() string }); ok {
		if message := n.FullDisks(); message != "" {
			return &message
		}
	}
	return nil
}
