// Encodes and decodes the messages and the stored state of the register (paxos_register.h).
//
//   message  u8 type, then: 1 prepare: u64 epoch, ballot; 2 promise: u64 epoch, ballot, ballot,
//            record; 3 accept: ballot, record; 4 accepted: u64 epoch, ballot; 5 rejected: u64
//            epoch, ballot, ballot; 6 chosen: record; 7 pull: u64 epoch
//   ballot   u64 round, u64 node, u64 nonce
//   record   u64 epoch, varint number of voters, u64 of each, varint + bytes
//   state    u8 format, record, ballot promised, ballot accepted, record; u32 low half of the
//            XXH3-64 of all that
#pragma once

#include <expected>
#include <optional>
#include <string>
#include <string_view>

#include "cluster/members/paxos_register.h"

namespace cartwheel::cluster {

std::string EncodeRegisterMessage(const RegisterMessage& message);
// The decoders check everything, so they may be given any bytes. An error says what is wrong with
// the bytes, in words that fit into a line of the log.
std::expected<RegisterMessage, std::string> DecodeRegisterMessage(std::string_view bytes);
// Decodes the field `record` of a JoinRequest or JoinReply (join.h). Returns nullopt if the bytes
// are not an encoded Chosen message.
std::optional<Record> DecodeChosen(std::string_view bytes);

std::string EncodeRegisterState(const PaxosRegister::State& state);
std::expected<PaxosRegister::State, std::string> DecodeRegisterState(std::string_view bytes);

}  // namespace cartwheel::cluster
