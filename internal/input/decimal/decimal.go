// Package decimal reads and writes the floating-point numbers of Kafka's quotas as integers, for
// packages that must not use floating-point numbers.
package decimal

import (
	"math"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// most is the largest quota that is accepted. Quotas are converted to thousandths, and both int64
// and float64 represent all integers up to most*1000 exactly.
const most = 1 << 43

// Thousandths returns the new value of a quota in thousandths, rounded to an integer. ok is false
// if the quota is not positive, is too large or is rounded to 0. The result `whole` is true if
// `value` is a multiple of 1000, so that the quota has no fraction.
func Thousandths(op *kmsg.AlterClientQuotasRequestEntryOp) (value int64, whole, ok bool) {
	if !(op.Value > 0 && op.Value <= most) { // also refuses NaN
		return 0, false, false
	}
	value = int64(math.Round(op.Value * 1000))
	return value, value%1000 == 0, value > 0
}

// SetThousandths sets a quota in a response. The value is in thousandths.
func SetThousandths(v *kmsg.DescribeClientQuotasResponseEntryValue, value int64) {
	v.Value = float64(value) / 1000
}

// SetLimit sets the new value of a quota in a request. The value is in thousandths.
func SetLimit(op *kmsg.AlterClientQuotasRequestEntryOp, value int64) {
	op.Value = float64(value) / 1000
}

// Limit returns the value of a quota in a response, in thousandths.
func Limit(v *kmsg.DescribeClientQuotasResponseEntryValue) int64 {
	return int64(math.Round(v.Value * 1000))
}
