"""The rule by which a soak decides that a resource has levelled off.

The run is cut into quarters, and the first is left out as the warm-up. Their medians ignore bursts and the sawtooth of
compaction. A series fails in two ways:

- It has a slope: the third and the last quarter both rise by more than noise explains, and the rise does not halve.
- The last quarter exceeds the higher of the two before it by `SHARE` of that, and by the resource's `slack`.

So a cache that fills passes, and so does a single step before the last quarter.
"""

import dataclasses
import itertools
import math
import statistics

SHARE = 0.05
# The part of that allowance by which a quarter may rise again and again.
SLOPE_SHARE = 0.2
# Abandoned fragments are kept for ten minutes, so a shorter run is still filling up.
MIN_SECONDS = 1800
MIN_SAMPLES = 5


@dataclasses.dataclass(frozen=True)
class Trend:
    """`medians` has None for a quarter with too few samples. Such a series has not been shown to level off."""

    medians: list
    slack: float
    # How far two medians of a flat series with such samples can lie apart.
    noise: float

    def allowance(self, level):
        return max(SHARE * level, self.slack)

    @property
    def has_slope(self):
        second, third, last = self.medians[1:]
        earlier, later = third - second, last - third
        return min(earlier, later) > max(self.noise, SLOPE_SHARE * self.allowance(second)) and later > earlier / 2

    @property
    def limit(self):
        """For the last quarter."""
        if None in self.medians[1:]:
            return None
        level = max(self.medians[1:3])
        return level + self.allowance(level)

    @property
    def is_level(self):
        return self.limit is not None and self.medians[3] <= self.limit and not self.has_slope

    @property
    def growth(self):
        """From the second quarter to the last, which lie half a run apart, as a share."""
        return self.medians[3] / self.medians[1] - 1


def quarter(moment, seconds):
    """From 0 to 3, or None outside the run."""
    return int(4 * moment / seconds) if 0 <= moment < seconds else None


def trend(samples, seconds, slack):
    """Of pairs of a time since the start of a run and a value."""
    quarters = [[value for moment, value in samples if quarter(moment, seconds) == index] for index in range(4)]
    medians = [statistics.median(values) if len(values) >= MIN_SAMPLES else None for values in quarters]
    return Trend(medians, slack, max(map(noise, quarters[1:])))


def noise(values):
    """Two standard errors of the difference of two medians. A slope adds little to the steps that it is taken from."""
    steps = [abs(later - earlier) for earlier, later in itertools.pairwise(values)]
    return 4 * statistics.median(steps) / math.sqrt(len(values)) if steps else 0


def idle_quarters(moments, seconds):
    """The quarters, from 1, in which none of these times lies. A load that has stopped levels off too."""
    busy = {quarter(moment, seconds) for moment in moments}
    return [index + 1 for index in range(4) if index not in busy]
