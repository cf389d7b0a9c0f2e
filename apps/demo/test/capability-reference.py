"""Prints the expected values of src/report/capability.test.ts. Needs NumPy and SciPy."""

import numpy as np
from scipy import integrate, special, stats


def d2(n):
    """The expected range of n standard normal values."""
    return integrate.quad(lambda x: 1 - stats.norm.cdf(x) ** n - stats.norm.sf(x) ** n, -12, 12)[0]


def c4(n):
    """The expected sample standard deviation of n standard normal values."""
    return np.sqrt(2 / (n - 1)) * special.gamma(n / 2) / special.gamma((n - 1) / 2)


def mean_moving_range(values):
    return np.abs(np.diff(values)).mean()


def print_indices(name, values, sigma_within, lower=9.9, upper=10.2):
    margin = min(values.mean() - lower, upper - values.mean())
    indices = []
    for sigma in (sigma_within, values.std(ddof=1)):
        indices += [(upper - lower) / (6 * sigma), margin / (3 * sigma)]
    print(name, *(f"{index:.6f}" for index in indices))


i = np.arange(240)
x = (10_000 + (i**3 * 31 + i * 7) % 61 + i // 8) / 1000
offset = x + 0.05 * (i % 2)

print("Cp Cpk Pp Ppk")
print_indices("ranges of 5", x, np.ptp(x.reshape(-1, 5), axis=1).mean() / d2(5))
print_indices("deviations of 12", x, x.reshape(-1, 12).std(axis=1, ddof=1).mean() / c4(12))
print_indices("individual values", x, mean_moving_range(x) / d2(2))
print_indices("upper limit only", x, mean_moving_range(x) / d2(2), lower=-np.inf)
for station, own in (("B", offset[1::2]), ("A", offset[::2])):
    print_indices(f"individual values at {station}", own, mean_moving_range(own) / d2(2))
    print_indices(f"ranges at {station}", own, np.ptp(own.reshape(-1, 5), axis=1).mean() / d2(5))
print_indices("samples that span four cavities", x, np.ptp(x.reshape(-1, 4), axis=1).mean() / d2(4))
