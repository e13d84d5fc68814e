// Package spell computes edit distances, for "did you mean" suggestions.
package spell

// Distance returns the number of letters to insert, delete, replace or swap with a
// neighbor to turn a into b (optimal string alignment).
func Distance(a, b string) int {
	previous, above := make([]int, len(b)+1), make([]int, len(b)+1)
	for j := range above {
		above[j] = j
	}
	for i := range len(a) {
		row := make([]int, len(b)+1)
		row[0] = i + 1
		for j := range len(b) {
			row[j+1] = min(above[j+1], row[j], above[j]) + 1
			if a[i] == b[j] {
				row[j+1] = min(row[j+1], above[j])
			}
			if i > 0 && j > 0 && a[i] == b[j-1] && a[i-1] == b[j] {
				row[j+1] = min(row[j+1], previous[j-1]+1)
			}
		}
		previous, above = above, row
	}
	return above[len(b)]
}
