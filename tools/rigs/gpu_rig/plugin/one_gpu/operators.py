"""PyTorch in place of the few compiled operators that vLLM still calls. None waits for the GPU, so CUDA graphs can hold them."""

import torch  # type: ignore
from torch import Tensor

# vLLM's compiler passes and layers look these up, but call none of them for an unquantized model.
ONLY_NAMED = """dynamic_per_token_scaled_fp8_quant dynamic_scaled_fp8_quant fused_add_rms_norm fused_add_rms_norm_static_fp8_quant
fused_qk_norm_rope per_token_group_fp8_quant rms_norm rms_norm_dynamic_per_token_quant rms_norm_per_block_quant
rms_norm_static_fp8_quant rotary_embedding silu_and_mul_per_block_quant silu_and_mul_quant static_scaled_fp8_quant""".split()


def borrow(tensor: Tensor) -> Tensor:
    """The same memory, without owning it. Otherwise each captured graph would keep its outputs allocated."""
    owner = tensor.untyped_storage()
    storage = torch._C._construct_storage_from_data_pointer(owner.data_ptr(), tensor.device, owner.nbytes())
    return tensor.new_empty(0).set_(storage, tensor.storage_offset(), tensor.shape, tensor.stride())


def gate(result: Tensor, both: Tensor) -> None:
    left, right = both.chunk(2, dim=-1)
    torch.mul(torch.nn.functional.silu(left), right, out=result)


def choose_experts(weights: Tensor, experts: Tensor, _: Tensor, logits: Tensor, renormalize: bool, bias: None) -> None:
    assert bias is None
    logits = logits.float()
    best, chosen = logits.topk(experts.shape[1], dim=-1, sorted=False)
    weights.copy_(best.softmax(-1) if renormalize else logits.softmax(-1).gather(-1, chosen))
    experts.copy_(chosen)


def group_by_expert(choices: Tensor, count: int, block: int, rows: Tensor, block_experts: Tensor, total: Tensor, expert_map: None) -> None:
    """Lists the choices expert by expert, and pads each expert's part to whole blocks."""
    assert expert_map is None
    size, device = choices.numel(), choices.device
    experts, order = choices.flatten().sort()
    firsts = torch.searchsorted(experts, torch.arange(count + 1, dtype=experts.dtype, device=device))
    padded = (firsts.diff() + (block - 1)) // block * block
    ends = padded.cumsum(0)
    places = (ends - padded - firsts[:-1])[experts] + torch.arange(size, device=device)
    rows.fill_(size).scatter_(0, places, order.to(rows.dtype))
    starts = torch.arange(0, len(block_experts) * block, block, device=device)
    block_experts.copy_(torch.searchsorted(ends, starts, right=True).clamp_(max=count - 1))
    total.copy_(ends[-1:])


def add_experts(parts: Tensor, result: Tensor, _: object = None, expert_map: None = None) -> None:
    assert expert_map is None
    torch.sum(parts, dim=1, out=result)


library = torch.library.Library("_C", "FRAGMENT")
for name in ONLY_NAMED:
    library.define(f"{name}() -> ()")
library.define("silu_and_mul(Tensor(a!) result, Tensor both) -> ()")
library.impl("silu_and_mul", gate, "CompositeExplicitAutograd")
for name in ("cutlass_scaled_mm_supports_fp8", "cutlass_scaled_mm_supports_block_fp8"):
    setattr(torch.ops._C, name, lambda _: False)
torch.ops._C.weak_ref_tensor = borrow
torch.ops._moe_C.topk_softmax = choose_experts
torch.ops._moe_C.moe_align_block_size = group_by_expert
torch.ops._moe_C.moe_sum = add_experts
