"""Random sequences of Compose commands; see random_sequences.py."""
