# Pure like the core and the ledger that it joins; the codecs of wire are functions of bytes.
inquest_module(inquest_agreement
               USES inquest_placement inquest_wire
               LIBS fmt::fmt)
